"""Random sequences of operations and accidents on a real release, with the same checks after every step. `ci/campaign` runs them."""
