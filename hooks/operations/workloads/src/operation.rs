//! Generates the methods that identify an operation.

/// Implements `name`, `phase`, `fingerprint` and `limits` of an `Operation` whose struct has the fields `phase` and `desired`.
///
/// Its arguments are `self`, the name, and optionally the limits for planning. Both expressions can
/// use `self`.
#[macro_export]
macro_rules! operation {
    ($self:ident, $name:expr) => {
        $crate::operation!($self, $name, ::midships_engine::step::Limits::default());
    };
    ($self:ident, $name:expr, $limits:expr) => {
        fn name(&$self) -> &'static str {
            $name
        }

        fn phase(&$self) -> &'static str {
            $self.phase.as_str()
        }

        fn fingerprint(&$self) -> String {
            $self.desired.digest.clone()
        }

        fn limits(&$self) -> ::midships_engine::step::Limits {
            $limits
        }
    };
}
