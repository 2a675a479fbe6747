//! Every table fits a terminal: the layout fits any content, and no other code lays out columns.

use std::fs;
use std::path::{Path, PathBuf};

use unicode_width::UnicodeWidthStr;

use crate::Column::{self, Number, Text};
use crate::terminal::{name_pod, on_terminal};
use crate::{table, table_with_optional};

fn fitted<const N: usize>(columns: [Column; N], rows: &[[&str; N]], optional: &[&str]) -> String {
    let rows: Vec<_> = rows.iter().map(|row| row.map(str::to_owned)).collect();
    on_terminal(|| table_with_optional(columns, &rows, optional))
}

#[test]
fn any_table_fits() {
    fn check<const N: usize>(pick: &mut impl FnMut(usize) -> usize) {
        let titles = ["", "ID", "MASTER", "KEY", "BROKER/QUEUE/OFFSET"];
        let columns = [(); N].map(|()| [Text, Text, Number][pick(3)](titles[pick(5)]));
        let mut cell = || {
            let length = [3, 20, 150][pick(3)];
            ["x", "消息", "a b,", "e\u{301}", "❤\u{fe0f}", " "][pick(6)].repeat(pick(length))
        };
        let rows = [(); 2].map(|()| [(); N].map(|()| cell()));
        let text = on_terminal(|| table_with_optional(columns, &rows, &titles[1..=pick(3)]));
        assert!(text.lines().all(|line| line.width() <= 120), "{text}");
    }
    let mut state = 1_usize;
    let mut pick = |count| {
        state = state * 75 % 65_537;
        state % count
    };
    for _ in 0..60 {
        check::<1>(&mut pick);
        check::<2>(&mut pick);
        check::<6>(&mut pick);
        check::<16>(&mut pick);
    }
}

#[test]
fn no_other_code_lays_out_columns() {
    fn sources(path: PathBuf) -> Vec<PathBuf> {
        let name = path.file_name().unwrap().to_string_lossy();
        if name.contains("tests") || name == "page" {
            Vec::new()
        } else if let Ok(entries) = fs::read_dir(&path) {
            entries.flat_map(|it| sources(it.unwrap().path())).collect()
        } else {
            Vec::from_iter(
                path.extension()
                    .is_some_and(|it| it == "rs")
                    .then_some(path),
            )
        }
    }
    // These pad something other than a table, such as a label or the indentation of YAML.
    let exempt = [
        "hooks/engine/src/harness.rs",
        "hooks/hook/src/commands/help.rs",
        "hooks/hook/src/commands/watch.rs",
        "hooks/questions/answers/src/table.rs",
        "hooks/questions/redis/src/value.rs",
        "src/cli/src/commands/helm/progress.rs",
        "src/generate/src/offering/placement.rs",
        "src/generate/src/redact.rs",
        "src/generate/src/template/actions.rs",
        "src/generate/src/template/helpers.rs",
        "src/import/src/report.rs",
        "src/post-render/src/edit.rs",
    ];
    let pads = |code: &str| {
        let formats = code
            .split('{')
            .filter_map(|rest| rest.split_once('}')?.0.split_once(':'));
        let is_name = |name: &str| name.chars().all(|it| it.is_alphanumeric() || it == '_');
        let mut specs = formats.filter(|(name, _)| is_name(name) && name.parse::<u8>().is_err());
        code.contains("\" \".repeat(")
            || specs.any(|(_, spec)| {
                let is_width = spec.ends_with('$') || spec.parse::<u8>().is_ok();
                spec.starts_with(['<', '>', '^']) || (is_width && !spec.starts_with(['0', '.']))
            })
    };
    assert!(pads("{name:<20}") && pads("{:width$}") && pads("{a:9}") && !pads("{a:02}"));
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let mut files = [sources(root.join("hooks")), sources(root.join("src"))].concat();
    assert!(files.len() > 100);
    files.retain(|file| {
        let source = fs::read_to_string(file).unwrap();
        let code = source.split("#[cfg(test)]\nmod tests {").next().unwrap();
        pads(code) && !exempt.iter().any(|it| file.ends_with(it))
    });
    assert!(files.is_empty(), "use `table` in {files:#?}");
}

#[test]
fn pod_names_replace_addresses_unless_they_would_mislead() {
    on_terminal(|| {
        name_pod("shard-0-1", [10, 0, 0, 7].into());
        name_pod("master-0", [10, 0, 0, 8].into());
        name_pod("on-host-a", [10, 0, 0, 9].into());
        name_pod("on-host-b", [10, 0, 0, 9].into());
    });
    let home = "r-0.r.shop.svc.cluster.local:6379";
    for (address, name) in [
        ("r-1.r.shop.svc.cluster.local:6379", Some("r-1")),
        ("rabbit@r-1.r.shop.svc.cluster.local", Some("r-1")),
        ("master.shop.svc.cluster.local:10911", Some("master-0")),
        ("10.0.0.7:6379", Some("shard-0-1")),
        ("10.0.0.9:6379", None),
        ("10.0.0.1:6379", None),
        ("r-1.r.other.svc.cluster.local:6379", None),
        ("r-1.r.shop.svc.west.example:6379", None),
        ("r-0.r.shop.svc.cluster.local:6380", None),
        ("cache.example.org:6379", None),
    ] {
        let text = fitted([Text("ADDRESS")], &[[home], [address]], &[]);
        assert_eq!(text.lines().last(), name.or(Some(address)));
    }
    let columns = [Text("SERVER"), Text("ADDRESS"), Text("KEY")];
    let text = fitted(columns, &[["10.0.0.7:6379", "10.0.0.8:50000", home]], &[]);
    assert!(text.ends_with(&format!("shard-0-1  10.0.0.8:50000  {home}\n")));
}

#[test]
fn what_is_missing_is_named() {
    let (long, words) = ("x".repeat(100), "word ".repeat(30));
    let columns = [Text("A"), Text("B"), Text("C"), Number("D")];
    let row = [&long, "twelve chars", "twelve chars", "1"];
    let text = fitted(columns, &[row], &["C", "B"]);
    assert!(
        text.ends_with("x  twelve chars  1\n(-o wide adds B)\n"),
        "{text}"
    );

    let text = fitted([Text("A"), Text("DETAILS")], &[["a", &words]], &[]);
    assert_eq!(
        (text.lines().count(), text.matches("word").count()),
        (3, 30)
    );

    let member = format!("a{long}{long}z");
    let text = fitted([Text("MEMBER")], &[[&member]], &[]);
    assert!(text.contains("\nax") && text.contains('…'), "{text}");
    assert!(text.ends_with("xz\n(-o wide shows the full text)\n"));
    let piped = table([Text("MEMBER")], &[[member.clone()]]);
    assert_eq!(piped, format!("MEMBER\n{member}\n"));
}
