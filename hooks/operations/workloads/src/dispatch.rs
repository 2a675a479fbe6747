//! Generates a product's serializable step enum, and the code that dispatches each variant to its
//! implementation.

/// Declares a step enum whose entries are `Variant { fields } as name => condition`.
///
/// Both expressions see the fields as references. `name` is the step's name. `condition` is a reference to a value that implements
/// the trait `StepBehavior`, which must be in scope.
#[macro_export]
macro_rules! steps {
    ($(#[$meta:meta])* pub enum $steps:ident {$(
        $(#[$variant_meta:meta])*
        $variant:ident { $($(#[$field_meta:meta])* $field:ident: $type:ty,)* }
            as $name:expr => $condition:expr,
    )*}) => {
        $(#[$meta])*
        pub enum $steps {
            $($(#[$variant_meta])* $variant { $($(#[$field_meta])* $field: $type,)* },)*
        }

        impl $steps {
            #[allow(unused_variables, reason = "most names use no field")]
            fn listed_name(&self) -> String {
                match self {
                    $(Self::$variant { $($field,)* } => String::from($name),)*
                }
            }

            fn dispatch<T>(&self, call: impl FnOnce(&dyn StepBehavior) -> T) -> T {
                match self {
                    $(Self::$variant { $($field,)* } => call($condition),)*
                }
            }
        }
    };
}
