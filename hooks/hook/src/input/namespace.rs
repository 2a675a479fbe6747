//! Detects a pod whose objects were copied from another namespace, as a namespace restore does. They name the original's servers and backups.

use midships_engine::step::Problem;

/// The namespace of this pod, from the first DNS search domain. Not every pod has a service account token.
pub(crate) fn own() -> Option<String> {
    of_resolver(&std::fs::read_to_string("/etc/resolv.conf").ok()?)
}

fn of_resolver(configuration: &str) -> Option<String> {
    let domains = configuration
        .lines()
        .find_map(|line| line.strip_prefix("search"))?;
    let (namespace, _) = domains.split_whitespace().next()?.split_once(".svc.")?;
    (!namespace.contains('.')).then(|| namespace.to_owned())
}

/// Refuses objects that were rendered for another namespace than `own`.
pub(crate) fn check(rendered: &str, own: Option<&str>) -> Result<(), Problem> {
    match own {
        Some(own) if own != rendered => Err(Problem::new(
            format!("namespace {own}"),
            format!(
                "this pod was copied from a release in namespace {rendered} and would act on it"
            ),
            format!(
                "do not run helm upgrade or helm uninstall here, which would change the original. Delete the copied objects except PVCs and \
                 Secrets with credentials, then run helm install in {own}"
            ),
        )),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_is_refused_with_both_namespaces() {
        let own = of_resolver(
            "nameserver 10.0.0.10\nsearch staging.svc.cluster.local svc.cluster.local\n",
        );
        let problem = check("shop", own.as_deref()).unwrap_err();
        assert!(
            problem.why.contains("namespace shop")
                && problem.remedy.ends_with("helm install in staging")
        );
        assert_eq!(check("staging", own.as_deref()), Ok(()));
    }

    #[test]
    fn a_resolver_outside_kubernetes_names_no_namespace() {
        for configuration in [
            "",
            "search example.com",
            "search a.b.svc.example.com",
            "search svc.cluster.local",
        ] {
            assert_eq!(of_resolver(configuration), None, "{configuration}");
        }
    }
}
