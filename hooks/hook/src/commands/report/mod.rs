//! `report`: writes one archive for a bug report, without credentials or user data.

mod archive;
mod parts;

use std::fs::{self, File};
use std::io;
use std::path::PathBuf;

use clap::Args;
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::version::Info;
use midships_questions_releases::logs::secrets;
use midships_questions_releases::{ReleaseRef, UserFacingError};
use serde_json::json;

use self::archive::Archive;
use crate::input::arguments::ReleaseArguments;
use crate::kubernetes::lookup::{UserKubernetesClient, with_release};
use crate::output::exit::Exit;
use crate::output::log;

/// The options of `report`, which select the release and the output file.
#[derive(Args, Debug)]
pub(crate) struct ReportArguments {
    #[command(flatten)]
    named: ReleaseArguments,
    /// The .tar.gz file to create [default: FULLNAME-report-TIME.tar.gz]
    #[arg(long, visible_alias = "out", value_name = "FILE")]
    to: Option<PathBuf>,
}

/// Writes the archive. Parts that cannot be read are listed in it, and do not change the exit code.
pub(crate) fn report(arguments: &ReportArguments) -> Exit {
    let ReleaseArguments { release, namespace } = &arguments.named;
    with_release(namespace.as_deref(), release, async |api, place| {
        let time = Timestamp::now().strftime("%Y%m%dT%H%M%SZ");
        let name = format!("{}-report-{time}", place.full_name);
        let default = PathBuf::from(format!("{name}.tar.gz"));
        let path = arguments.to.as_ref().unwrap_or(&default);
        let shown = path.display();
        let file = match File::create_new(path) {
            Ok(file) => file,
            Err(error) => {
                log::complain(&format!(
                    "--to: cannot create {shown}: {error}; name a new file in a writable directory"
                ));
                return Ok(Exit::Usage);
            }
        };
        let missing = Box::pin(write(file, name, api, place))
            .await
            .map_err(|error| {
                // Delete the truncated archive. Ignore a failure to do so, and report the write
                // error.
                let _ = fs::remove_file(path);
                UserFacingError::conflict(format!("cannot write {shown}: {error}"))
            })?;
        log::say(&format!("wrote {shown}"));
        if missing > 0 {
            log::complain(&format!(
                "warning: parts that could not be read: {missing}; see missing.txt in the archive"
            ));
        }
        Ok(Exit::Done)
    })
}

/// Writes all parts to the archive, and returns the number of missing ones.
async fn write(
    file: File,
    name: String,
    api: &UserKubernetesClient,
    place: &ReleaseRef,
) -> io::Result<usize> {
    let (redactor, unknown) = secrets::redactor(api, place).await;
    let mut archive = Archive::new(file, name, redactor);
    for unknown in unknown {
        let why = format!(
            "Its values are masked only where they look like credentials. {}",
            unknown.why
        );
        archive.missing(&unknown.part, &why);
    }
    let request = http::Request::get("/version").body(Vec::new());
    let version = api
        .client
        .request::<Info>("version", request.map_err(io::Error::other)?)
        .await;
    let about = json!({
        "namespace": place.namespace,
        "fullName": place.full_name,
        "created": Timestamp::now().to_string(),
        "midshipsHook": env!("CARGO_PKG_VERSION"),
        "kubernetes": archive.known("The Kubernetes version", version).map(|info| info.git_version),
    });
    archive.json("report.json", &about)?;
    parts::add_all(&mut archive, api, place).await?;
    archive.finish()
}
