//! Which files generation may replace and remove.

use std::fs;

use super::*;

const CHART: (&str, &str) = ("charts/a/Chart.yaml", "name: a");
const POD: (&str, &str) = ("charts/a/templates/pod.yaml", "kind: Pod");
const STALE: (&str, &str) = ("charts/a/templates/old/job.yaml", "kind: Job");
const MARKER: (&str, &str) = (
    "charts/a/templates/_offering.tpl",
    "{{- define \"a.complete\" -}}",
);

struct Output(tempfile::TempDir);

impl Output {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn root(&self) -> &Path {
        self.0.path()
    }

    fn put(&self, path: &str, text: &str) {
        OutputDirectory(self.root().to_owned())
            .write(path, text.as_bytes())
            .unwrap();
    }

    fn has(&self, path: &str, text: &str) -> bool {
        fs::read_to_string(self.root().join(path)).is_ok_and(|found| found == text)
    }

    fn plan(&self, files: &[(&str, &str)]) -> OutputPlan {
        let wanted = files.iter().map(|&(path, text)| (path.into(), text.into()));
        OutputPlan::for_files(self.root(), owner_of(files[0].0).unwrap(), wanted.collect()).unwrap()
    }

    fn refuses(&self, files: &[(&str, &str)]) -> bool {
        matches!(self.plan(files).apply(), Err(DiskError::Foreign { .. }))
    }
}

#[test]
fn what_is_committed_is_what_the_model_makes() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    assert_eq!(check(&root, None).unwrap(), [], "run midships generate");
}

#[test]
fn what_is_written_is_found_unchanged_and_every_change_is_found() {
    let output = Output::new();
    let root = output.root();
    assert!(check(root, None).unwrap().len() > 10);
    write(root, None).unwrap();
    assert_eq!(check(root, None).unwrap(), []);

    output.put("charts/rocketmq/values.yaml", "a: 1\n");
    output.put("charts/rocketmq/templates/extra.yaml", "");
    fs::remove_file(root.join("schemas/rocketmq.model.json")).unwrap();
    let expected = [
        FileDifference::Missing("schemas/rocketmq.model.json".to_owned()),
        FileDifference::Changed("charts/rocketmq/values.yaml".to_owned()),
        FileDifference::Stray("charts/rocketmq/templates/extra.yaml".to_owned()),
    ];
    assert_eq!(check(root, Some("rocketmq")).unwrap(), expected);
    assert_eq!(write(root, Some("rocketmq")).unwrap(), expected);
    assert_eq!(check(root, None).unwrap(), expected[2..]);
    assert!(matches!(
        check(root, Some("other")),
        Err(DiskError::UnknownChart { .. })
    ));
}

#[test]
fn a_full_run_removes_retired_charts_but_not_offerings_or_user_files() {
    let output = Output::new();
    output.plan(&[CHART, MARKER]).apply().unwrap();
    output
        .plan(&[("charts/retired/Chart.yaml", "")])
        .apply()
        .unwrap();
    let own = [
        "charts/shop/Chart.yaml",
        "charts/redis/prod.yaml",
        "schemas/shop.json",
        "schemas/redis.mine.json",
    ];
    for path in own {
        output.put(path, "mine");
    }
    write(output.root(), None).unwrap();
    assert!(own.iter().all(|path| output.has(path, "mine")));
    assert!(output.has(CHART.0, CHART.1));
    assert!(!output.root().join("charts/retired").exists());
    assert_eq!(check(output.root(), None).unwrap(), []);
}

#[test]
fn stale_files_are_removed_unless_edited() {
    let output = Output::new();
    output.plan(&[CHART, POD, STALE]).apply().unwrap();
    output.put(POD.0, "mine");
    let plan = output.plan(&[CHART]);
    plan.apply().unwrap();
    assert_eq!(plan.removed, [STALE.0]);
    assert_eq!(plan.kept, [POD.0]);
    assert!(output.has(POD.0, "mine"));
    assert!(!output.root().join("charts/a/templates/old").exists());
}

#[test]
fn a_user_chart_of_the_same_name_is_only_overwritten_on_request() {
    for generated_before in [false, true] {
        let output = Output::new();
        if generated_before {
            output.plan(&[CHART, POD]).apply().unwrap();
            fs::remove_dir_all(output.root().join("charts/a")).unwrap();
        }
        output.put(CHART.0, "mine");
        output.put(STALE.0, "mine");
        assert!(output.refuses(&[CHART, POD]));
        assert!(output.has(CHART.0, "mine") && !output.has(POD.0, POD.1));
        let mut plan = output.plan(&[CHART, POD]);
        plan.allow_overwrite();
        plan.apply().unwrap();
        assert!(output.has(CHART.0, CHART.1) && output.has(STALE.0, "mine"));
    }
}

#[test]
fn new_output_replaces_no_user_file_link_or_other_kind_of_chart() {
    let output = Output::new();
    output.plan(&[CHART, POD]).apply().unwrap();
    assert!(output.refuses(&[(CHART.0, "offering"), MARKER]));
    output.put(STALE.0, "mine");
    assert!(output.refuses(&[CHART, POD, STALE]));
    fs::remove_file(output.root().join(CHART.0)).unwrap();
    std::os::unix::fs::symlink(output.root().join(STALE.0), output.root().join(CHART.0)).unwrap();
    assert!(output.refuses(&[CHART, POD]));
    assert!(output.has(STALE.0, "mine"));
}

#[test]
fn an_inventory_cannot_claim_files_outside_its_chart() {
    let output = Output::new();
    output.plan(&[CHART, POD]).apply().unwrap();
    output.put("notes", "mine");
    let files = ["notes", "charts/a/../../notes"]
        .map(|path| (path.to_owned(), digest(b"mine")))
        .into();
    fs::write(
        output.root().join(GeneratedFileList::path("a")),
        GeneratedFileList { files }.to_bytes(),
    )
    .unwrap();
    output.plan(&[CHART, POD]).apply().unwrap();
    assert!(output.has("notes", "mine"));
}

fn check(root: &Path, chart: Option<&str>) -> Result<Vec<FileDifference>, DiskError> {
    Ok(OutputPlan::for_portal(root, chart, None)?.differences())
}

fn write(root: &Path, chart: Option<&str>) -> Result<Vec<FileDifference>, DiskError> {
    let plan = OutputPlan::for_portal(root, chart, None)?;
    plan.apply()?;
    Ok(plan.differences())
}
