//! Has no code. Its manifest unifies dependency features across the workspace; see `ci/unify-features`.
