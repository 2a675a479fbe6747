//! Password rotation.

use midships_engine::report::Outcome;
use midships_engine::step::Phase;
use midships_model::redis::version::Version;
use midships_operations_redis::rotate_passwords::RotatePasswords;
use midships_operations_redis::simulation::{SimulatedCluster, desired, watched};
use midships_operations_redis::{DesiredRelease, ProvidedPasswords};

use crate::{run_desired, try_out};

#[test]
fn servers_take_a_new_password_and_leave_the_previous_one_off() {
    let beside = desired(2, 1).showing(ProvidedPasswords::WithPrevious);
    let alone = desired(2, 1);
    let first = alone.servers().next().unwrap().pod.clone();
    for (name, start, wanted) in [
        (
            "password-beside",
            SimulatedCluster::standing(&beside).with_former_password(),
            &beside,
        ),
        (
            "password-alone",
            SimulatedCluster::standing(&alone).with_password_left(&first),
            &alone,
        ),
    ] {
        for phase in [Phase::Before, Phase::After] {
            let operation = RotatePasswords::new(wanted.clone(), phase);
            let counts = try_out(name, start.clone(), &operation, &["passwords_rotated"]);
            assert_eq!(counts.steps, ["passwords_rotated"]);
        }
    }
}

/// A set that Sentinels watch, whose clients may come by HAProxy.
fn passed_on() -> DesiredRelease {
    let mut desired = watched(2);
    desired.has_haproxy = true;
    desired
}

#[test]
fn sentinels_take_a_new_password_with_their_servers() {
    for (name, wanted) in [("watched", watched(2)), ("passed-on", passed_on())] {
        let wanted = wanted.showing(ProvidedPasswords::WithPrevious);
        let start = SimulatedCluster::standing(&wanted).with_former_password();
        let operation = RotatePasswords::new(wanted, Phase::Before);
        let name = format!("password-beside-{name}");
        let counts = try_out(&name, start, &operation, &["passwords_rotated"]);
        assert_eq!(counts.steps, ["passwords_rotated"]);
    }
}

#[test]
fn clients_of_both_passwords_are_served_until_one_is_gone_from_the_secret() {
    for (alone, number) in [(desired(2, 1), 4), (watched(2), 6), (passed_on(), 6)] {
        let beside = alone.clone().showing(ProvidedPasswords::WithPrevious);
        let start = SimulatedCluster::standing(&beside).with_former_password();
        let (outcome, told, cluster) = run_desired(start, &beside, Phase::After);
        assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
        assert_eq!(cluster.taking_former_password(), number);
        let start = cluster.applied(&alone);
        let (outcome, told, cluster) = run_desired(start, &alone, Phase::After);
        assert_eq!(outcome, Outcome::Done { changed: true }, "{told:#?}");
        assert_eq!(cluster.taking_former_password(), 0);
    }
}

#[test]
fn two_passwords_are_refused_where_servers_or_sentinels_take_one() {
    let mut older = desired(2, 1).showing(ProvidedPasswords::WithPrevious);
    older.version = Version::Redis5_0;
    let mut watched = watched(2).showing(ProvidedPasswords::WithPrevious);
    watched.version = Version::Redis6_0;
    for (wanted, told) in [
        (older, "servers of Redis 5.0.6"),
        (watched, "Sentinels of Redis 6.0"),
    ] {
        let (outcome, _, _) =
            run_desired(SimulatedCluster::standing(&wanted), &wanted, Phase::Before);
        let Outcome::Refused(problem) = outcome else {
            panic!("{outcome:?}");
        };
        assert!(problem.why.contains(told), "{problem:?}");
    }
}
