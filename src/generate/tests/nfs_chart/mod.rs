//! The `nfs-storage` chart.

use std::collections::BTreeSet;

use super::hook_objects::objects;
use super::{checkout, made, sampled_helms};

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn the_provisioner_has_the_rights_that_it_uses_and_its_pod_is_restricted() {
    let root = checkout();
    let least = "nfs: {server: nfs.example, path: /exports}\n";
    for program in sampled_helms() {
        let render = |more: &str| {
            let values = format!("{least}{more}");
            made("nfs-storage", &program, root.path(), &values, &[])
        };
        let waits = "storageClass: {volumeBindingMode: WaitForFirstConsumer}\n";
        for (more, reads_nodes) in [("", false), (waits, true)] {
            let rendered = render(more);
            assert_eq!(rendered.contains("resources: [nodes]"), reads_nodes);
            assert!(!rendered.contains("verbs: [\"*\"]") && !rendered.contains("secrets]"));
        }
        for (class, parameters) in [
            ("{}", "onDelete: retain"),
            ("{onDelete: Delete}", "onDelete: retain"),
            ("{reclaimPolicy: Delete}", "onDelete: retain"),
            (
                "{reclaimPolicy: Delete, onDelete: Archive}",
                "archiveOnDelete: \"true\"",
            ),
            (
                "{reclaimPolicy: Delete, onDelete: Delete}",
                "onDelete: delete",
            ),
        ] {
            let rendered = render(&format!("storageClass: {class}\n"));
            assert!(
                rendered.contains(&format!("  {parameters}\n")),
                "{rendered}"
            );
        }
        let rendered = render("provisioner: {runAsUser: 1000, runAsGroup: 2000}\n");
        let name = rendered
            .lines()
            .find_map(|line| line.strip_prefix("provisioner: "))
            .unwrap();
        // The provisioner calls its lock like that.
        let lock = name.replace('/', "-");
        let named = [
            format!("value: \"{name}\""),
            format!("resourceNames: [{lock}]"),
        ];
        for line in [
            named[0].as_str(),
            &named[1],
            "runAsNonRoot: true",
            "runAsUser: 1000",
            "runAsGroup: 2000",
            "type: RuntimeDefault",
            "allowPrivilegeEscalation: false",
            "readOnlyRootFilesystem: true",
            "claimName: orders-nfs-storage",
            "volumeName: shop-orders-nfs-storage",
        ] {
            let mut lines = rendered.lines();
            assert!(
                lines.any(|other| other.trim() == line),
                "{line}\n{rendered}"
            );
        }
        // An NFS volume of the pod itself would not be allowed: that of the PersistentVolume is the only one.
        assert_eq!(rendered.matches("nfs:\n").count(), 1);
        // What the provisioner makes beside volumes goes with the release: no object is kept.
        let (hooks, templates) = objects(&rendered);
        assert!(!rendered.contains("helm.sh/resource-policy"));
        let removed: Vec<&(String, String)> = hooks.iter().map(|hook| &hook.name).collect();
        assert_eq!(removed, [&("Service".to_owned(), lock)]);
        let once: BTreeSet<_> = templates.iter().collect();
        assert_eq!(once.len(), templates.len(), "{templates:#?}");
    }
}
