# Keeps a changed default from altering a volume, where hooks are skipped or an install finds kept volumes. Sourced by the start scripts,
# which have volume.sh and define has_data.
# shellcheck shell=sh

# Lines of PATH=VALUE, as in /scripts/pins. /scripts/defaulted has the fields that the user has not set, each with the value to assume
# for a volume without a record.
pin_record=/data/midships-pins

# Prints what the volume has, for each field that a default would change. A rollback may return to a default that the volume has run with.
changed_defaults() {
  has_data || return 0
  # The chart has compared the fields with the last revision, but that may be an install which this volume has refused.
  [ ! -s /scripts/compared ] || grep -q -s -x refused "$pin_record" || return 0
  while IFS= read -r assumed; do
    wanted="$(grep "^${assumed%%=*}=" /scripts/pins)"
    had="$(grep -s "^${assumed%%=*}=" "$pin_record" || echo "$assumed")"
    [ "$had" = "$wanted" ] || grep -q -s -x -F "default:$wanted" "$pin_record" || echo "$had"
  done </scripts/defaulted
}

default_fault() {
  changed="$(changed_defaults)"
  [ -n "$changed" ] || return 0
  grep -q -s -x refused "$pin_record" || write_record "$pin_record" "$(cat "$pin_record" 2>/dev/null || true; echo refused)" || true
  echo "[default-changed] not starting: a default of this chart differs from what this volume has run with. The data is unchanged." \
    "To keep it, set $(echo "$changed" | tr '\n' ' ')with helm upgrade or in Git. To adopt a default, state its value instead."
}

record_pins() {
  [ -z "$(changed_defaults)" ] || return 0
  pins="$({
    cat /scripts/pins
    grep -s '^default:' "$pin_record" || true
    while IFS= read -r assumed; do echo "default:$(grep "^${assumed%%=*}=" /scripts/pins)"; done </scripts/defaulted
  } | sort -u)"
  [ "$(cat "$pin_record" 2>/dev/null)" = "$pins" ] || write_record "$pin_record" "$pins" || true
}

# Waits until no default changes the volume. Some fields change without a restart, so the record then follows them.
await_pins() {
  await_sound_files default_fault
  record_pins
  while sleep 30 && kill -0 "$$"; do record_pins; done </dev/null >/dev/null 2>&1 &
}
