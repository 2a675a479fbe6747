//! Version numbers in image tags and chart references, and the server series of each Bitnami chart version.

pub(crate) use midships_model::version::numbers;

/// A major and minor version.
pub(crate) type Series = (u32, u32);

/// Splits an image reference into its repository and tag.
pub(crate) fn split_image(image: &str) -> (&str, &str) {
    let name = image.split('@').next().unwrap_or_default();
    match name
        .rfind(':')
        .filter(|colon| !name[*colon..].contains('/'))
    {
        Some(colon) => (&image[..colon], &image[colon + 1..]),
        None => (name, ""),
    }
}

/// For each minor server version, the first version of Bitnami's chart that shipped it. The data is
/// from the history of `Chart.yaml` in github.com/bitnami/charts.
pub(crate) fn bitnami_history(chart: &str) -> &'static [(&'static [u32], Series)] {
    match chart {
        "redis" => &[
            (&[0], (5, 0)),
            (&[10, 6, 13], (6, 0)),
            (&[13], (6, 2)),
            (&[17], (7, 0)),
            (&[17, 15, 4], (7, 2)),
            (&[17, 17, 1], (7, 0)),
            (&[18], (7, 2)),
            (&[20], (7, 4)),
            (&[21], (8, 0)),
            (&[22], (8, 2)),
        ],
        "redis-cluster" => &[
            (&[0], (5, 0)),
            (&[2, 0, 15], (6, 0)),
            (&[5], (6, 2)),
            (&[8], (7, 0)),
            (&[8, 6, 13], (7, 2)),
            (&[8, 8, 1], (7, 0)),
            (&[9], (7, 2)),
            (&[11], (7, 4)),
            (&[12], (8, 0)),
            (&[13], (8, 2)),
        ],
        "rabbitmq" => &[
            (&[0], (3, 8)),
            (&[8, 21], (3, 9)),
            (&[10], (3, 10)),
            (&[11], (3, 11)),
            (&[12], (3, 12)),
            (&[14], (3, 13)),
            (&[15], (4, 0)),
            (&[16], (4, 1)),
        ],
        _ => &[(&[0], (7, 2)), (&[1], (8, 0)), (&[3], (8, 1))],
    }
}

/// A server product.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Product {
    Redis,
    Valkey,
    Rabbitmq,
}

impl Product {
    /// The product that a chart or image name mentions.
    pub(crate) fn of(name: &str) -> Self {
        match name {
            _ if name.contains("rabbit") => Self::Rabbitmq,
            _ if name.contains("valkey") => Self::Valkey,
            _ => Self::Redis,
        }
    }

    /// The minor versions of the product that the midships charts support, oldest first, each with
    /// its `version` value.
    pub(crate) fn offered(self) -> Vec<(Series, &'static str)> {
        use midships_model::{rabbitmq, redis};
        let mut offered: Vec<_> = if self == Self::Rabbitmq {
            let names = rabbitmq::version::Version::ALL
                .iter()
                .map(|version| version.name());
            names
                .filter_map(|name| Some((<[u32; 2]>::try_from(numbers(name)).ok()?.into(), name)))
                .collect()
        } else {
            let versions = redis::version::Version::SUPPORTED.iter();
            versions
                .filter(|version| version.is_valkey() == (self == Self::Valkey))
                .map(|version| (version.number(), version.name()))
                .collect()
        };
        offered.sort_unstable();
        offered
    }

    /// The major and minor part of a version, unless the product has no such major version. A bare
    /// major version means its newest minor version.
    pub(crate) fn series(self, version: &[u32]) -> Option<Series> {
        let offered = self.offered();
        let oldest = if self == Self::Valkey { 7 } else { 3 };
        let major = *version.first()?;
        let newest = offered
            .iter()
            .rfind(|row| row.0.0 == major)
            .map_or(0, |row| row.0.1);
        (oldest..=offered.last()?.0.0)
            .contains(&major)
            .then(|| (major, version.get(1).copied().unwrap_or(newest)))
    }
}
