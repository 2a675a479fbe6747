//! A typed view of the values of a release of any chart and version.
//!
//! `doctor`, user actions and hook Jobs also handle releases of older or newer chart versions, whose values need not fit this version's
//! values structs. The view reads one field at a time and never fails. A field that is absent, or has another type, reads as follows:
//!
//! | Type | Reads as |
//! | --- | --- |
//! | `Option<T>` | `None`. Use it wherever a caller must tell missing evidence from an answer. |
//! | [`EnumFieldValue<T>`] | [`EnumFieldValue::Absent`] or [`EnumFieldValue::Unknown`] |
//! | `bool` | `false`. Use it only for a feature that is off unless it is enabled. |
//! | `&str`, `Vec<T>` | Empty |
//!
//! A method's name is the field's key in snake case. A test checks each name and type against the charts' declarations.

use serde::Deserialize;
use serde_json::Value;

use crate::backup::Location;
use crate::desired::DesiredRelease;
use crate::fields::network::ServiceType;
use crate::fields::{PvcRetention, StorageMode};
use crate::redis::authentication::PasswordSource;
use crate::redis::persistence::PersistenceMode;
use crate::redis::role::Role;
use crate::rocketmq::brokers::{BrokerNamingScheme, SyncMode};
use crate::rocketmq::name_servers::NameServerSource;

/// A Rust type that the view can convert a field's JSON value to.
pub(crate) trait FromFieldValue<'a> {
    /// Reads a field's value, which is null if the field is absent.
    fn read(value: &'a Value) -> Self;

    /// Panics unless this type can read the field at `path`, given its schema in each chart that has it.
    #[cfg(test)]
    fn check(path: &str, schemas: &[&'a Value]);
}

/// A field with a fixed set of values.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum EnumFieldValue<T> {
    /// The release does not have the field.
    Absent,
    /// A value that this version knows.
    Known(T),
    /// Any other value, such as one from a newer chart.
    Unknown,
}

impl<T: Copy + PartialEq> EnumFieldValue<T> {
    /// Whether the field has this value.
    #[must_use]
    pub fn is(self, value: T) -> bool {
        self == Self::Known(value)
    }

    /// Whether the field is present and has another value, which may be unknown.
    #[must_use]
    pub fn is_other_than(self, value: T) -> bool {
        self != Self::Absent && !self.is(value)
    }

    /// The value, unless it is absent or unknown.
    #[must_use]
    pub fn known(self) -> Option<T> {
        match self {
            Self::Known(value) => Some(value),
            Self::Absent | Self::Unknown => None,
        }
    }
}

/// Implements [`FromFieldValue`] for fields that hold a single value. A test checks that `$parsed` can deserialize every value that the
/// charts declare for the field.
macro_rules! leaves {
    ($(impl[$($parameter:ident)?] $type:ty as $parsed:ty: |$value:ident| $read:expr;)+) => {$(
        impl<'a $(, $parameter: Deserialize<'a>)?> FromFieldValue<'a> for $type {
            fn read($value: &'a Value) -> Self {
                $read
            }

            #[cfg(test)]
            fn check(path: &str, schemas: &[&'a Value]) {
                tests::accepts::<$parsed>(path, schemas);
            }
        }
    )+};
}

leaves! {
    impl[] bool as bool: |value| *value == true;
    impl[] &'a str as &'a str: |value| value.as_str().unwrap_or_default();
    impl[] &'a Value as Value: |value| value;
    impl[T] Option<T> as T: |value| T::deserialize(value).ok();
    impl[T] EnumFieldValue<T> as T: |value| match T::deserialize(value) {
        Ok(known) => Self::Known(known),
        Err(_) if value.is_null() => Self::Absent,
        Err(_) => Self::Unknown,
    };
}

impl<'a, T: FromFieldValue<'a>> FromFieldValue<'a> for Vec<T> {
    fn read(value: &'a Value) -> Self {
        value
            .as_array()
            .into_iter()
            .flatten()
            .map(T::read)
            .collect()
    }

    #[cfg(test)]
    fn check(path: &str, schemas: &[&'a Value]) {
        T::check(path, &tests::below(path, schemas, "/items"));
    }
}

/// The key of a field, given the name of its method.
fn key(method: &str) -> String {
    let mut words = method.trim_start_matches("r#").split('_');
    let mut key = words.next().unwrap_or_default().to_owned();
    for word in words {
        let mut letters = word.chars();
        key.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        key.extend(letters);
    }
    key
}

/// Declares a view struct for each group of values, with one accessor method per field.
macro_rules! groups {
    ($($(#[$doc:meta])+ $group:ident { $($field:ident: $type:ty),+ $(,)? })+) => {$(
        $(#[$doc])+
        #[derive(Clone, Copy, Debug)]
        pub struct $group<'a>(&'a Value);

        impl<'a> $group<'a> {
            $(
                #[doc = concat!("The field `", stringify!($field), "`.")]
                #[must_use]
                pub fn $field(self) -> $type {
                    FromFieldValue::read(&self.0[key(stringify!($field))])
                }
            )+

            /// Deserializes the whole group into `T`, the struct that declares it. Returns `None` if the values do not fit.
            #[must_use]
            pub fn parse<T: Deserialize<'a>>(self) -> Option<T> {
                FromFieldValue::read(self.0)
            }
        }

        impl<'a> FromFieldValue<'a> for $group<'a> {
            fn read(value: &'a Value) -> Self {
                Self(value)
            }

            #[cfg(test)]
            fn check(path: &str, schemas: &[&'a Value]) {
                $(tests::field::<$type>(path, schemas, &key(stringify!($field)));)+
            }
        }
    )+};
}

groups! {
    /// The values of a release. A group that its chart lacks reads as absent.
    ReleaseValues {
        access_control: AccessControl<'a>, alerts: Alerts<'a>, allow_data_loss_on_stop: bool,
        authentication: Authentication<'a>, backup: Backup<'a>,
        brokers: Brokers<'a>, check_replacements: Option<bool>, self_healing: SelfHealing<'a>,
        cluster_domain: Option<&'a str>, common_annotations: &'a Value, controllers: Controllers<'a>,
        fullname_override: &'a str, haproxy: Haproxy<'a>, hook: Hook<'a>, image_registry: Option<&'a str>, master_name: &'a str,
        name_override: &'a str, name_servers: NameServers<'a>, outside: Outside<'a>, persistence: Persistence<'a>,
        plugins: Vec<&'a str>, replicas: Option<u64>, replication: Replication<'a>, sentinels: Sentinels<'a>, server: Server<'a>,
        servers: Servers<'a>, shards: Shards<'a>, stopped: bool, takeover: Switch<'a>, tls: Tls<'a>, topology: Topology<'a>,
        tuning: Tuning<'a>, version: &'a str, zones: Switch<'a>,
    }
    /// `accessControl` of RocketMQ.
    AccessControl { secret_name: &'a str }
    /// The `alerts` values.
    Alerts { thresholds: Thresholds<'a> }
    /// `authentication` of Redis and RabbitMQ.
    Authentication {
        source: EnumFieldValue<PasswordSource>, secret_name: &'a str, secret_key: Option<&'a str>, username: Option<&'a str>,
        users: Vec<User<'a>>,
        users_secret_name: &'a str,
    }
    /// The `backup` values.
    Backup { enabled: bool, schedule: &'a str, destination: Option<Location>, encryption: Encryption<'a>, continuous: Switch<'a> }
    /// `brokers` of RocketMQ.
    Brokers {
        enabled: Option<bool>, allow_restart: Option<bool>, cluster_name: &'a str, configuration: &'a Value, groups: Option<u64>,
        image: Image<'a>, name_prefix: &'a str, naming: EnumFieldValue<BrokerNamingScheme>, replicas_per_group: Option<u64>,
        replication: EnumFieldValue<SyncMode>,
        storage: Storage<'a>,
    }
    /// `controllers` of RocketMQ.
    Controllers { enabled: bool, count: Option<u64> }
    /// `backup.encryption`.
    Encryption { identity_secret_name: &'a str, recipients: Vec<&'a str> }
    /// `haproxy` of Redis.
    Haproxy { enabled: bool, service: Service<'a> }
    /// The `hook` values, which configure the hook Jobs.
    Hook { image: Image<'a> }
    /// An `image` group.
    Image { tag: &'a str }
    /// `tls.issuerRef`.
    Issuer { name: &'a str }
    /// `limits` in a `resources` group.
    Limits { memory: &'a str }
    /// `nameServers` of RocketMQ.
    NameServers {
        source: EnumFieldValue<NameServerSource>, addresses: Vec<Option<&'a str>>, count: Option<u64>, extra_addresses: Vec<&'a str>,
        release: OtherRelease<'a>,
    }
    /// `nameServers.release` of RocketMQ.
    OtherRelease { name: &'a str, namespace: &'a str }
    /// The `outside` values, which configure external access.
    Outside { r#type: EnumFieldValue<ServiceType>, load_balancers: bool, node_ports: bool }
    /// `persistence` of Redis and RabbitMQ. Only Redis has a mode.
    Persistence { mode: EnumFieldValue<PersistenceMode>, storage: Storage<'a> }
    /// `replication` of Redis.
    Replication {
        role: EnumFieldValue<Role>, discard_local_data: bool, force_promotion: bool, primary_host: &'a str, primary_port: Option<u16>,
    }
    /// A `resources` group.
    Resources { limits: Limits<'a> }
    /// The `selfHealing` values.
    SelfHealing { restarts: bool, rebuild_after_node_loss: bool }
    /// `sentinels` of Redis.
    Sentinels { count: Option<u64>, quorum: Option<u64> }
    /// `server` of Redis and RabbitMQ.
    Server { resources: Resources<'a> }
    /// `servers` of Redis with Sentinel.
    Servers { min_replicas: Option<u64>, replicas: Option<u64> }
    /// `haproxy.service` of Redis.
    Service { r#type: EnumFieldValue<ServiceType> }
    /// `shards` of Redis Cluster.
    Shards { count: Option<u64>, replicas_per_shard: Option<u64>, announce_hostnames: bool }
    /// An entry of `topology.shovels`.
    Shovel {
        source_secret_name: &'a str, source_secret_key: Option<&'a str>,
        destination_secret_name: &'a str, destination_secret_key: Option<&'a str>,
    }
    /// A `storage` group.
    Storage {
        mode: EnumFieldValue<StorageMode>, access_mode: Option<&'a str>, class_name: Option<&'a str>, lost_nodes: Vec<Option<&'a str>>,
        on_scale_in: EnumFieldValue<PvcRetention>, size: Option<&'a str>,
    }
    /// A group of which only `enabled` is read, such as `takeover` or `zones`.
    Switch { enabled: bool }
    /// `alerts.thresholds`.
    Thresholds {
        backlog_messages: Option<u64>, backup_age_hours: Option<u64>, connections_percent: Option<u64>,
        consumer_delay_seconds: Option<u64>, consumer_lag_messages: Option<u64>, file_descriptors_percent: Option<u64>,
        flush_behind_megabytes: Option<u64>, memory_percent: Option<u64>, replication_lag_seconds: Option<u64>, volume_percent: Option<u64>,
    }
    /// The `tls` values.
    Tls { secret_name: Option<&'a str>, issuer_ref: Issuer<'a> }
    /// `topology` of RabbitMQ.
    Topology { allow_default_queue_type_change: bool, federation_upstreams: Vec<Upstream<'a>>, shovels: Vec<Shovel<'a>>, users: Vec<Account<'a>> }
    /// An entry of `topology.users`.
    Account { name: &'a str, secret_name: &'a str, secret_key: Option<&'a str> }
    /// `tuning` of Redis and RabbitMQ.
    Tuning { configuration: &'a Value, disabled_commands: Vec<&'a str>, disk_free_limit: &'a str, max_clients: Option<u64> }
    /// An entry of `topology.federationUpstreams`.
    Upstream { secret_name: &'a str, secret_key: Option<&'a str> }
    /// An entry of `authentication.users`.
    User { name: &'a str, rules: &'a str, secret_name: &'a str, secret_key: Option<&'a str> }
}

impl<'a> ReleaseValues<'a> {
    /// Views the values of a release.
    #[must_use]
    pub fn of(values: &'a Value) -> Self {
        Self(values)
    }

    /// The name of the Secret with the certificate. It is empty without TLS.
    #[must_use]
    pub fn tls_secret(self) -> &'a str {
        self.tls().secret_name().unwrap_or_default()
    }

    /// Whether the servers have a certificate.
    #[must_use]
    pub fn has_tls(self) -> bool {
        !self.tls_secret().is_empty()
    }

    /// Parses `version` into the product's own version type. Returns `None` if it is absent or unknown.
    #[must_use]
    pub fn known_version<T: Deserialize<'a>>(self) -> Option<T> {
        FromFieldValue::read(&self.0["version"])
    }

    /// Whether the chart has RocketMQ's `brokers` group, even if it is disabled.
    #[must_use]
    pub fn has_broker_group(self) -> bool {
        !self.brokers().0.is_null()
    }

    /// The `storage` of a top-level group, such as `persistence` or `brokers`.
    #[must_use]
    pub fn storage_of(self, section: &str) -> Storage<'a> {
        Persistence(&self.0[section]).storage()
    }

    /// The `resources` of a top-level group, such as `server` or `brokers`.
    #[must_use]
    pub fn resources_of(self, section: &str) -> Resources<'a> {
        Server(&self.0[section]).resources()
    }
}

impl Persistence<'_> {
    /// Whether the values say that a server loses its data with its pod.
    #[must_use]
    pub fn is_volatile(self) -> bool {
        self.mode().is(PersistenceMode::None) || self.storage().mode().is(StorageMode::EmptyDir)
    }
}

impl DesiredRelease<Value> {
    /// The typed view of these values.
    #[must_use]
    pub fn view(&self) -> ReleaseValues<'_> {
        ReleaseValues(&self.values)
    }

    /// Whether the values stop the release.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.view().stopped()
    }

    /// Whether the hook's Roles allow a server-side dry run before it evicts or rebuilds a pod.
    #[must_use]
    pub fn checks_admission(&self) -> bool {
        self.view().check_replacements() == Some(true)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The schemas at a pointer below each schema. At least one chart must have one.
    pub(super) fn below<'a>(path: &str, schemas: &[&'a Value], pointer: &str) -> Vec<&'a Value> {
        let found: Vec<_> = schemas
            .iter()
            .filter_map(|schema| schema.pointer(pointer))
            .collect();
        assert!(!found.is_empty(), "no chart declares {path}");
        found
    }

    pub(super) fn field<'a, T: FromFieldValue<'a>>(group: &str, schemas: &[&'a Value], key: &str) {
        let path = format!("{group}.{key}");
        T::check(&path, &below(&path, schemas, &format!("/properties/{key}")));
    }

    pub(super) fn accepts<'a, T: Deserialize<'a>>(path: &str, schemas: &[&'a Value]) {
        for schema in schemas {
            let choices = schema["enum"].as_array().into_iter().flatten();
            for value in choices.chain(schema.get("default")) {
                assert!(T::deserialize(value).is_ok(), "{path} can be {value}");
            }
        }
    }

    #[test]
    #[should_panic(expected = "no chart declares .secretName")]
    fn a_misspelled_field_is_detected() {
        AccessControl::check("", &[&json!({"properties": {"secret": {}}})]);
    }

    #[test]
    #[should_panic(expected = ".enabled can be 1")]
    fn a_wrong_type_is_detected() {
        Switch::check("", &[&json!({"properties": {"enabled": {"default": 1}}})]);
    }

    #[test]
    fn missing_groups_and_wrong_types_are_no_evidence() {
        let odd = json!({"brokers": {"enabled": "no", "groups": -1, "storage": []}, "tls": 1, "plugins": {}, "newer": true});
        for values in [Value::Null, json!([]), json!({}), odd] {
            let values = ReleaseValues::of(&values);
            assert_eq!(values.brokers().enabled(), None);
            assert_eq!(values.brokers().groups(), None);
            assert_eq!(values.storage_of("brokers").mode(), EnumFieldValue::Absent);
            assert_eq!(values.tls().secret_name(), None);
            assert!(values.plugins().is_empty());
        }
    }

    #[test]
    fn an_unknown_choice_differs_from_an_absent_one_and_spoils_no_other_field() {
        let values = json!({"replication": {"role": "Witness", "primaryPort": 1, "newer": 1}});
        let values = ReleaseValues::of(&values);
        assert!(values.replication().role().is_other_than(Role::None));
        assert_eq!(values.replication().role().known(), None);
        assert_eq!(values.replication().primary_port(), Some(1));
        assert!(
            !values
                .outside()
                .r#type()
                .is_other_than(ServiceType::ClusterIP)
        );
    }
}
