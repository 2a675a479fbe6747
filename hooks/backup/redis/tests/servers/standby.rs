//! Backups of a standby that has lost its primary.

use midships_backup_redis::restore::OverwritePolicy;

use crate::support::{Server, restore};
use crate::{backup_of, filled};

#[test]
#[ignore = "needs redis-server"]
fn the_last_copy_can_be_backed_up() {
    let (standby, target) = (filled(""), Server::start(""));
    standby.run(&format!(
        "SETRANGE {} 6000000 x\nSET brief x EX 900\nREPLICAOF 127.0.0.1 1",
        "long".repeat(30)
    ));
    restore(&backup_of(&standby), &target, OverwritePolicy::Never).unwrap();
    assert_eq!(target.state(), standby.state());
    assert!((800..=900).contains(&target.run("TTL brief").parse::<u32>().unwrap()));
    assert!(standby.run("ROLE").starts_with("slave"));
}
