//! The feeder as the master of a replica that outlives its link.

use std::net::TcpListener;
use std::time::Duration;

use midships_backup_redis::continuous::feeder::ReplicaFeeder;

use crate::support::{Server, in_task};

const ID: &str = "abcdef0123456789abcdef0123456789abcdef01";
const INCREMENT: &[u8] = b"*2\r\n$4\r\nINCR\r\n$5\r\ncount\r\n";

#[test]
#[ignore = "needs redis-server"]
fn a_replica_resumes_within_a_command_and_applies_each_once() {
    let (origin, listener) = (Server::start(""), TcpListener::bind("127.0.0.1:0").unwrap());
    origin.run("SET count 10\nSAVE");
    let port = listener.local_addr().unwrap().port();
    let replica = Server::start(&format!("masterauth word\nreplicaof 127.0.0.1 {port}"));
    let (stream, start) = (INCREMENT.repeat(5), 700);
    in_task(|control| {
        let accept = |password| {
            let link = listener.accept().unwrap().0;
            link.set_read_timeout(Some(Duration::from_millis(100)))
                .unwrap();
            ReplicaFeeder::accept(control, link, password)
        };
        assert!(accept("other").err().unwrap().why.contains("password"));
        let mut first = accept("word").unwrap();
        assert_eq!(first.resume(ID, ..), Ok(None));
        let mut base = std::fs::File::open(origin.directory.path().join("dump.rdb")).unwrap();
        first.send_base(ID, start, &mut base).unwrap();
        let applied = 2 * INCREMENT.len();
        first.send(&stream[..applied + 9]).unwrap();
        first.await_applied(start + applied as u64).unwrap();
        drop(first);

        let mut second = accept("word").unwrap();
        assert_eq!(second.resume(ID, ..start), Ok(None));
        assert_eq!(second.resume(ID, start..), Ok(Some(start + applied as u64)));
        second.send(&stream[applied..]).unwrap();
        second.await_applied(second.offset()).unwrap();
    });
    assert_eq!(replica.run("GET count"), "15");
}
