//! Checks that the server image is the product and version that `version` names. The chart derives `redis.conf` and the
//! downgrade check from `version`, so another image may not start, or may write data that a later upgrade cannot read.

use super::servers::ServerValues;
use super::version::Version;
use crate::rules::Rule;
use crate::rules::checks::custom;
use crate::rules::shared::{accepted, because, one_if, refused};

/// Official tags that follow the newest release.
const FLOATING: [&str; 4] = ["latest", "alpine", "bookworm", "trixie"];

pub(crate) const fn image_matches_version<V: ServerValues>() -> Rule {
    Rule {
        id: "image-matches-version",
        allowed: "an image with the product, major and minor version that the version field names",
        hint: "set version to match the image, or clear server.image.tag and server.image.repository; on an existing release, do not move to an older image",
        check: custom(
            |subject| {
                let values: &V = subject.typed()?;
                let groups = values.groups();
                let (image, version) = (&groups.server.image, groups.version);
                let found = |value: &str| format!("{value} with version {}", version.name());
                let other = if version.name().starts_with("Redis") {
                    "valkey/valkey"
                } else {
                    "library/redis"
                };
                let repository = if image.repository == "redis" {
                    "library/redis"
                } else {
                    &image.repository
                };
                let mut violations = one_if(
                    repository.ends_with(other),
                    "server.image.repository",
                    found(&image.repository),
                );
                violations.extend(one_if(
                    contradicts(&image.tag, version),
                    "server.image.tag",
                    found(&image.tag),
                ));
                Some(because(violations, &["version"]))
            },
            r#"{{- $image := .Values.server.image }}
{{- $other := ternary "valkey/valkey" "library/redis" (hasPrefix "Redis" .Values.version) }}
{{- if hasSuffix $other (ternary "library/redis" $image.repository (eq $image.repository "redis")) }}
server.image.repository|{{ $image.repository }} with version {{ .Values.version }}
{{- end }}
{{- $wanted := regexFind "[0-9]+\\.[0-9]+" .Values.version }}
{{- $name := regexFind "^[^_@-]*" (trimPrefix "v" $image.tag) }}
{{- $name = get (dict "5" "5.0" "6" "6.2") $name | default $name }}
{{- $floats := not (contains "@" $image.tag) }}
{{- $wrong := and $floats (regexMatch "^(latest|alpine|bookworm|trixie)" $name) }}
{{- if regexMatch "^[2-9]$" $name }}
{{- $wrong = or $floats (not (hasPrefix $name $wanted)) }}
{{- else if regexMatch "^[2-9]\\." $name }}
{{- $wrong = not (hasPrefix (print $wanted ".") (print $name ".")) }}
{{- end }}
{{- if $wrong }}
server.image.tag|{{ $image.tag }} with version {{ .Values.version }}
{{- end }}"#,
        ),
        sections: &[""],
        examples: const {
            &[
                accepted(r#"{"version":"Redis 5.0.6","server":{"image":{"tag":"5.0.14-alpine"}}}"#),
                accepted(r#"{"version":"Redis 6.2","server":{"image":{"tag":"6-alpine"}}}"#),
                accepted(r#"{"server":{"image":{"tag":"20260101"}}}"#),
                refused(
                    r#"{"server":{"image":{"tag":"5.0.14"}}}"#,
                    &["server.image.tag"],
                ),
                refused(
                    r#"{"server":{"image":{"tag":"7-alpine"}}}"#,
                    &["server.image.tag"],
                ),
                refused(
                    r#"{"version":"Valkey 8.1","server":{"image":{"repository":"redis","tag":"v8.10"}}}"#,
                    &["server.image.repository", "server.image.tag"],
                ),
                refused(
                    r#"{"server":{"image":{"repository":"valkey/valkey","tag":"latest"}}}"#,
                    &["server.image.repository", "server.image.tag"],
                ),
            ]
        },
    }
}

/// Newer servers write files that backups and restores cannot read, and Redis 8.12 does not start as a Cluster with this configuration.
pub(crate) const fn image_is_supported<V: ServerValues>() -> Rule {
    Rule {
        id: "image-is-supported",
        allowed: "a tag of Redis up to 8.10, or of Valkey up to 9.1",
        hint: "choose a supported version, and clear server.image.tag",
        check: custom(
            |subject| {
                let values: &V = subject.typed()?;
                let groups = values.groups();
                let tag = &groups.server.image.tag;
                let same_product = Version::SUPPORTED
                    .iter()
                    .filter(|it| it.is_valkey() == groups.version.is_valkey());
                let mut numbers = tag
                    .trim_start_matches('v')
                    .split(['.', '-', '_', '@'])
                    .map(str::parse::<u32>);
                let is_newer = match (numbers.next(), numbers.next()) {
                    // Higher numbers are private tags, such as dates.
                    (Some(Ok(major @ ..20)), Some(Ok(minor)))
                        if tag
                            .trim_start_matches('v')
                            .starts_with(&format!("{major}.")) =>
                    {
                        same_product.map(|it| it.number()).max() < Some((major, minor))
                    }
                    _ => false,
                };
                Some(because(
                    one_if(is_newer, "server.image.tag", tag.clone()),
                    &["version"],
                ))
            },
            r#"{{- $numbers := regexSplit "[._@-]" (trimPrefix "v" .Values.server.image.tag) 3 }}
{{- if regexMatch "^v?1?[0-9]\\.[0-9]+([._@-]|$)" .Values.server.image.tag }}
{{- if gt (add (mul (atoi (index $numbers 0)) 1000) (min (atoi (index $numbers 1)) 999)) (ternary 8010 9001 (hasPrefix "Redis" .Values.version)) }}
server.image.tag|{{ .Values.server.image.tag }}
{{- end }}
{{- end }}"#,
        ),
        sections: &[""],
        examples: const {
            &[
                accepted(r#"{"version":"Redis 8.10","server":{"image":{"tag":"8.10.5-alpine"}}}"#),
                accepted(r#"{"version":"Valkey 9.1","server":{"image":{"tag":"9.1"}}}"#),
                accepted(r#"{"server":{"image":{"tag":"2027.1"}}}"#),
                refused(
                    r#"{"version":"Redis 8.10","server":{"image":{"tag":"8.12"}}}"#,
                    &["server.image.tag"],
                ),
                refused(
                    r#"{"version":"Redis 8.10","server":{"image":{"tag":"v10.0.1"}}}"#,
                    &["server.image.tag"],
                ),
                refused(
                    r#"{"version":"Valkey 9.1","server":{"image":{"tag":"9.2-alpine"}}}"#,
                    &["server.image.tag"],
                ),
            ]
        },
    }
}

/// Whether an image tag names a minor version other than `version`, or floats across minor versions, as `latest` does. Returns false for a
/// tag that does not follow the official naming scheme.
pub(super) fn contradicts(tag: &str, version: Version) -> bool {
    let floats = !tag.contains('@');
    let name = tag
        .strip_prefix('v')
        .unwrap_or(tag)
        .split(['_', '@', '-'])
        .next();
    let name = match name.unwrap_or_default() {
        // Redis 5 and 6 get no more minor releases, so these tags always mean 5.0 and 6.2.
        "5" => "5.0",
        "6" => "6.2",
        name => name,
    };
    match name.as_bytes() {
        [b'2'..=b'9'] => floats || !version.tag().starts_with(name),
        [b'2'..=b'9', b'.', ..] => name.split('.').take(2).ne(version.tag().split('.').take(2)),
        _ => floats && FLOATING.iter().any(|word| name.starts_with(word)),
    }
}
