# shellcheck shell=sh
# Loads the modules of the official Redis 8 image, as its entry point would. Sourced by other scripts.

bundled_modules=/usr/local/lib/redis/modules

# Reads a redis.conf from standard input. If it asks for the bundled modules, prints a loadmodule line for each that it does not list.
module_lines() {
  module_settings="$(grep -E '^(# bundled modules$|loadmodule )' || true)"
  for module in "$bundled_modules"/*.so; do
    case "$module_settings" in
      *"loadmodule $module"*) ;;
      *'# bundled modules'*) [ ! -f "$module" ] || echo "loadmodule $module" ;;
    esac
  done
}
