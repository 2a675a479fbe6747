//! The topology spread constraints of `zones`.

use super::{checkout, helms, made};

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn every_stateful_set_has_exactly_one_required_zone_constraint() {
    let (root, helm) = (checkout(), &helms()[1]);
    let own = "shards: {topologySpread: [{topologyKey: topology.kubernetes.io/zone, maxSkew: 2, whenUnsatisfiable: DoNotSchedule}]}";
    for (chart, more) in [
        ("rabbitmq", ""),
        ("redis-sentinel", ""),
        ("redis-cluster", own),
        ("rocketmq", "controllers: {enabled: true}"),
    ] {
        let plain = made(chart, helm, root.path(), "spreadOverNodes: false", &[]);
        assert!(
            !plain.contains("topologySpreadConstraints") && !plain.contains("endpointslices"),
            "{chart}"
        );
        let values = format!("zones: {{enabled: true}}\n{more}");
        let zoned = made(chart, helm, root.path(), &values, &[]);
        assert!(
            zoned.contains("endpointslices") && zoned.contains("minDomains"),
            "{chart}"
        );
        for set in zoned
            .split("\n---")
            .filter(|object| object.contains("\nkind: StatefulSet\n"))
        {
            // The other required constraint spreads the copies over the nodes.
            let counts = ["minDomains: 3", "nodeTaintsPolicy: Honor", "DoNotSchedule"]
                .map(|text| set.matches(text).count());
            assert!(counts[0] == 1 && counts[1] >= 1 && counts[2] == 2, "{set}");
        }
    }
}
