//! Opens the store and reads the private key, from chart values and mounted Secrets or from the command line.

use std::path::{Path, PathBuf};

use midships_backup::Result;
use midships_backup::codec::DecryptionKeys;
use midships_backup::credentials::{Credentials, WebIdentityRole};
use midships_backup::s3::{Bucket, aws_endpoint};
use midships_backup::store::Store;
use midships_engine::step::Problem;
use midships_model::backup::Location;
use midships_model::backup::location::{Addressing, Authentication, Checksum, S3, StoreType};

use crate::input::late_secrets;

// The paths at which the chart template `shared/backup` mounts the Job's volumes and Secrets.
const VOLUME: &str = "/backup/volume";
const CREDENTIALS: &str = "/backup/credentials";
const AUTHORITY: &str = "/backup/ca/ca.crt";
pub(crate) const SPOOL: &str = "/backup/spool";
const IDENTITY: &str = "/backup/age/identity";

/// Describes the first Secret for the backup storage that the Job mounts but that does not exist.
pub(crate) fn missing_secret() -> Option<String> {
    let mounts = [
        (Some(Path::new(CREDENTIALS)), "S3 credentials"),
        (Path::new(AUTHORITY).parent(), "S3 CA"),
        (Path::new(IDENTITY).parent(), "age identity"),
    ];
    mounts
        .into_iter()
        .find(|(mount, _)| mount.is_some_and(late_secrets::is_empty))
        .map(|(_, content)| format!("the Secret with the {content}"))
}

/// Opens the store that a location in the values describes, at its prefix.
pub(crate) fn mounted(location: &Location) -> Result<Store> {
    let store = match location.kind {
        StoreType::Pvc => Store::directory(Path::new(VOLUME))?,
        StoreType::S3 => {
            let checksum = location.s3.checksum;
            open(
                &bucket(&location.s3)?,
                (checksum != Checksum::Auto).then_some(checksum == Checksum::Sha256),
            )?
        }
    };
    let room = spool_room(Path::new(SPOOL), ephemeral_limit().unwrap_or(0));
    Ok(store.spooling(SPOOL.into(), room).child(&location.prefix))
}

/// The container's limit of ephemeral storage, if the chart passes it.
pub(crate) fn ephemeral_limit() -> Option<u64> {
    std::env::var("MIDSHIPS_EPHEMERAL_STORAGE")
        .ok()?
        .parse()
        .ok()
}

/// How much of the pod's ephemeral storage the temporary files of a backup may use. Logs count
/// towards that limit too, and a pod that exceeds it is evicted. On a node whose kubelet directory
/// is in memory, the files count towards the container's memory limit instead.
fn spool_room(directory: &Path, limit: u64) -> u64 {
    const ROOM_IN_MEMORY: u64 = 24 << 20;
    // The magic number of tmpfs. The field's type depends on the platform.
    let is_in_memory = rustix::fs::statfs(directory).is_ok_and(|it| it.f_type == 0x0102_1994);
    (limit / 2).min(if is_in_memory {
        ROOM_IN_MEMORY
    } else {
        u64::MAX
    })
}

pub(crate) fn open(bucket: &Bucket, checksums: Option<bool>) -> Result<Store> {
    checksums.map_or_else(
        || Store::s3(bucket),
        |checksums| Store::s3_with_checksums(bucket, checksums),
    )
}

fn bucket(s3: &S3) -> Result<Bucket> {
    let endpoint = |service, candidates: &[&String]| {
        let set = candidates.iter().find(|url| !url.is_empty());
        set.map_or_else(|| aws_endpoint(service, &s3.region), |url| (*url).clone())
    };
    let credentials = match s3.authentication {
        Authentication::Secret => Credentials::from_directory(
            Path::new(CREDENTIALS),
            &format!("Secret {}", s3.secret_name),
        )?,
        Authentication::WebIdentity => Credentials::WebIdentity(WebIdentityRole {
            arn: s3.role_arn.clone(),
            token_file: Path::new(CREDENTIALS).join("token"),
            endpoint: endpoint("sts", &[&s3.sts_endpoint, &s3.endpoint]),
        }),
    };
    Ok(Bucket {
        name: s3.bucket.clone(),
        endpoint: endpoint("s3", &[&s3.endpoint]),
        region: s3.region.clone(),
        is_virtual_host: s3.addressing == Addressing::VirtualHost,
        credentials,
        proxy: Some(s3.proxy_url.clone()).filter(|url| !url.is_empty()),
        authorities: secret_key(&s3.ca_secret_name, AUTHORITY)?
            .unwrap_or_default()
            .into(),
    })
}

/// The private keys in the named Secret; none if the name is empty.
pub(crate) fn mounted_identities(secret: &str) -> Result<DecryptionKeys> {
    secret_key(secret, IDENTITY)?.map_or_else(
        || Ok(DecryptionKeys::default()),
        |text| DecryptionKeys::parse(&text, &format!("Secret {secret}")),
    )
}

fn secret_key(secret: &str, path: &str) -> Result<Option<String>> {
    let key = path.rsplit('/').next().unwrap_or(path);
    let missing = |_| {
        Problem::new(
            format!("Secret {secret}"),
            format!("does not exist or lacks the key {key}"),
            "create it, then retry",
        )
    };
    (!secret.is_empty())
        .then(|| std::fs::read_to_string(path).map_err(missing))
        .transpose()
}

/// The private keys in the file that `--identity` names.
pub(crate) fn local_identities(file: Option<&Path>) -> Result<DecryptionKeys> {
    file.map_or_else(
        || Ok(DecryptionKeys::default()),
        |file| DecryptionKeys::parse(&read(file)?, &file.to_string_lossy()),
    )
}

pub(crate) fn read(file: &Path) -> Result<String> {
    std::fs::read_to_string(file)
        .map_err(|error| Problem::new(file.display(), error, "check the path"))
}

/// Returns the directory for local spool files. It avoids `/tmp`, which is often in memory that a
/// server on the same host needs for its fork.
pub(crate) fn spool_directory() -> PathBuf {
    std::env::var_os("TMPDIR").map_or_else(|| "/var/tmp".into(), PathBuf::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_spool_in_memory_fits_into_the_memory_limit() {
        assert_eq!(spool_room(Path::new("/proc"), 100 << 30), 50 << 30);
        assert!(spool_room(Path::new("/dev/shm"), 100 << 30) <= 32 << 20);
    }
}
