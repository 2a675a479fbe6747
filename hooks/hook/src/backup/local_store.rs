//! The store that a user names on the command line.

use std::path::Path;

use midships_backup::Result;
use midships_backup::credentials::Credentials;
use midships_backup::s3::{Bucket, aws_endpoint};
use midships_backup::store::Store;

use super::arguments::StoreArguments;
use crate::tasks::storage;

/// Opens the store that `--store` names.
pub(crate) fn open(place: &StoreArguments, checksums: Option<bool>) -> Result<Store> {
    let location = place.store.as_deref().unwrap_or_default();
    let Some(path) = location.strip_prefix("s3://") else {
        return Store::directory(Path::new(location));
    };
    let (name, prefix) = path.split_once('/').unwrap_or((path, ""));
    let bucket = Bucket {
        name: name.to_owned(),
        endpoint: place
            .endpoint
            .clone()
            .unwrap_or_else(|| aws_endpoint("s3", &place.region)),
        region: place.region.clone(),
        is_virtual_host: place.virtual_host,
        proxy: None,
        credentials: Credentials::from_lookup("environment", &|key| std::env::var(key).ok())?,
        authorities: place
            .store_ca
            .as_deref()
            .map(storage::read)
            .transpose()?
            .unwrap_or_default()
            .into(),
    };
    Ok(storage::open(&bucket, checksums)?.child(prefix))
}
