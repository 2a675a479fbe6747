{{/* Normalizes .Values in place, as fields.json describes, so that other templates see one spelling of each value. */}}

{{/* Every template includes this first. It runs once and leaves its results in .midships. */}}
{{- define "rabbitmq@0.8.0.prepare" -}}
{{- if not .midships }}
{{- $fields := .Files.Get "fields.json" | mustFromJson }}
{{- $_ := set . "midships" (dict "absent" (list) "warnings" (list) "includes" $fields.includes "pods" (dict) "rules" (.Files.Get "rules.json" | mustFromJson)) }}
{{- /* `--reuse-values` keeps the defaults of an older chart, including its hook image. */}}
{{- $_ := set .midships "hasOldValues" (and .Values.networkPolicy (not (hasKey .Values.networkPolicy "egress"))) }}
{{- include "rabbitmq@0.8.0.normalize" (dict "value" .Values "shape" $fields.shape "path" "" "state" .midships) }}
{{- /* A tag that names no version may be any hook, so it gets the current commands and the input of older versions. */}}
{{- $hook := regexFind `^v?[0-9]+\.[0-9]+` (toString .Values.hook.image.tag) | trimPrefix "v" }}
{{- $_ := set .midships "hasFirstTag" (eq $hook "0.1") }}
{{- $_ := set .midships "hasFirstHook" (or .midships.hasOldValues .midships.hasFirstTag) }}
{{- $_ := set .midships "mayHaveOlderHook" (has $hook (list "" "0.0" "0.1" "0.2")) }}
{{- $_ := set .midships "hasOlderHook" (or .midships.hasFirstHook (eq $hook "0.2")) }}
{{- $_ := set .midships "hasCurrentHook" (not (or .midships.hasFirstHook .midships.mayHaveOlderHook (eq $hook "0.3"))) }}
{{- $_ := set .midships "hookVersion" $hook }}
{{- if eq $hook "0.2" }}
{{- $_ := set .midships "warnings" (append .midships.warnings (print
        "hook.image.tag is older than this chart, so its fixes do not apply. Upgrade with --reset-then-reuse-values instead of "
        "--reuse-values, and remove hook.image.tag if you set it.")) }}
{{- end }}
{{- include "rabbitmq@0.8.0.detectPlatform" . }}
{{- range $fields.globals }}
{{- include "rabbitmq@0.8.0.applyGlobal" (list $ .) }}
{{- end }}
{{- if .Values.tls.issuerRef.name }}
{{- $_ := set .midships "createsSecrets" true }}
{{- $_ := set .Values.tls "secretName" (.Values.tls.secretName | default (print (include "rabbitmq@0.8.0.fullName" .) "-tls")) }}
{{- end }}
{{- include "rabbitmq@0.8.0.planFirstInstall" . }}
{{- include "rabbitmq@0.8.0.raiseVolumeSizes" . }}
{{- include "rabbitmq@0.8.0.splitValues" (list . $fields.manifest) }}
{{- include "rabbitmq@0.8.0.allowScaleDown" . }}
{{- include "rabbitmq@0.8.0.guardPlaceholder" . }}
{{- end }}
{{- end }}

{{/* Replaces .value with its canonical form. With .isNew, the whole group was absent. */}}
{{- define "rabbitmq@0.8.0.normalize" -}}
{{- $value := .value }}
{{- $shape := .shape }}
{{- $kind := get $shape "kind" }}
{{- $fields := default (dict) $shape.fields }}
{{- if kindIs "map" $value }}
  {{- $added := dict }}
  {{- if eq $kind "group" "resources" }}
    {{- range $name, $field := $fields }}
      {{- $isGroup := eq (get $field "kind") "group" "resources" }}
      {{- $found := kindOf (index $value $name) }}
      {{- if ternary (ne $found "map") (and (eq $found "invalid") (hasKey $field "default")) $isGroup }}
        {{- $source := ternary "cleared" "default" (and (hasKey $field "cleared") (not $.isNew)) }}
        {{- $_ := set $value $name (ternary (dict) (get $field $source) $isGroup) }}
        {{- $_ := set $added $name true }}
        {{- if $field.optional }}
          {{- $_ := set $.state "absent" (append $.state.absent (print $.path $name)) }}
        {{- end }}
      {{- end }}
    {{- end }}
    {{- range $key := keys $value }}
      {{- if hasPrefix "x-" $key }}
        {{- $_ := unset $value $key }}
      {{- else if and (eq $kind "resources") (not (hasKey $fields $key)) }}
        {{- $_ := set $value.other $key (index $value $key) }}
        {{- $_ := unset $value $key }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- range $key, $member := $value }}
    {{- if or (hasKey $fields $key) (hasKey $shape "each") }}
      {{- $inner := get $fields $key | default $shape.each | default (dict) }}
      {{- if kindIs "invalid" $member }}
        {{- $_ := unset $value $key }}
      {{- else if or $inner.kind $inner.fields (and $member (hasKey $inner "each")) }}
        {{- $call := dict "value" $member "shape" $inner "path" (print $.path $key ".") "state" $.state "isNew" (hasKey $added $key) }}
        {{- include "rabbitmq@0.8.0.normalize" $call }}
        {{- $_ := set $value $key $call.value }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- else if and (kindIs "slice" $value) (eq $kind "secrets") }}
  {{- $names := list }}
  {{- range $value }}
    {{- $names = append $names (or (and (kindIs "map" .) .name) .) }}
  {{- end }}
  {{- $_ := set . "value" (uniq $names) }}
{{- else if and (kindIs "slice" $value) $shape.each }}
  {{- range $value }}
    {{- include "rabbitmq@0.8.0.normalize" (dict "value" . "shape" $shape.each "path" $.path "state" $.state) }}
  {{- end }}
{{- else if and (eq $kind "text") (not (kindIs "string" $value)) }}
  {{- $_ := set . "value" (toJson $value) }}
  {{- if contains "." .value }}
    {{- $_ := set .state "warnings" (append .state.warnings (printf
            "%s was read as the number %s. YAML drops trailing zeros, so quote the value if it had any." (trimSuffix "." .path)
            .value)) }}
  {{- end }}
{{- else if eq $kind "version" }}
  {{- with get (default (dict) $shape.ambiguous) (toJson $value) }}
    {{- fail (printf "%s: found the number %v, which is also how YAML reads %v0. Write the full name, such as %q." (trimSuffix "." $.path) $value $value .) }}
  {{- end }}
  {{- $_ := set . "value" (get $shape.aliases (toJson $value) | default $value) }}
{{- else if eq $kind "bytes" "quantity" }}
  {{- $_ := set . "value" (toJson $value | trimAll `"`) }}
{{- end }}
{{- end }}

{{/* Copies a global value into a field that still has its default. Pull Secrets are added to the field's own. */}}
{{- define "rabbitmq@0.8.0.applyGlobal" -}}
{{- $root := first . }}
{{- $target := last . }}
{{- $given := get $root.Values "global" }}
{{- range splitList "." $target.key }}{{ $given = and (kindIs "map" $given) (get $given .) }}{{ end }}
{{- with $given }}
{{- $group := $root.Values }}
{{- range splitList "." $target.path | initial }}{{ $group = get $group . | default (dict) }}{{ end }}
{{- $key := splitList "." $target.path | last }}
{{- $isList := kindIs "slice" $target.default }}
{{- $isValid := kindIs (kindOf $target.default) $given }}
{{- $names := list }}
{{- range ternary $given (list $given) (kindIs "slice" $given) }}
  {{- $name := or (and (kindIs "map" .) .name) . }}
  {{- $names = append $names (regexReplaceAll "/+$" (toString $name) "") }}
  {{- $isValid = and $isValid (kindIs "string" $name) (regexMatch $target.pattern (last $names)) }}
{{- end }}
{{- $current := get $group $key }}
{{- $new := $current }}
{{- if $isList }}
  {{- $new = concat $current $names | uniq }}
{{- else if eq $current $target.default }}
  {{- $new = first $names }}
{{- end }}
{{- /* Rancher sends its registry unasked, and that may lack the images of a release that runs without it. */}}
{{- $running := dig "data" "desired.json" "{}" $root.midships.installed }}
{{- if deepEqual $new $current }}
{{- else if and (hasPrefix "cattle." $target.key) (eq (fromJson $running | dig "values" "imageRegistry" "none") "") }}
  {{- $_ := set $root.midships "warnings" (append $root.midships.warnings
        (printf "global.%s is ignored because this release was installed without it. To apply it, set imageRegistry." $target.key)) }}
{{- else if and $isValid (not $root.midships.legacyDefaults) }}
  {{- $_ := set $group $key $new }}
  {{- with $root.midships.legacy }}
    {{- $_ := set .values (print "/" (replace "." "/" $target.path)) $current }}
  {{- end }}
  {{- range $root.midships.absent }}
    {{- if hasPrefix (print . ".") (print $target.path ".") }}
      {{- $_ := set $root.midships "absent" (without $root.midships.absent .) }}
    {{- end }}
  {{- end }}
{{- else }}
  {{- $reason := ternary "this release keeps the defaults of an older chart. To apply it, set platform.legacyDefaults to Disabled" "its value is malformed" $isValid }}
  {{- $_ := set $root.midships "warnings" (append $root.midships.warnings (printf "global.%s is ignored because %s." $target.key $reason)) }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Splits the values into those that the hook reads and those that only templates read. Keys that were absent stay absent for the hook,
because `--reuse-values` also keeps the older hook image, which would reject them.
*/}}
{{- define "rabbitmq@0.8.0.splitValues" -}}
{{- $root := first . }}
{{- $hook := omit $root.Values "global" "enabled" | toJson | fromJson }}
{{- $changed := dict }}
{{- $removed := $root.midships.absent }}
{{- range $field := last . }}
{{- $group := $hook }}
{{- range splitList "." $field.path | initial }}{{ $group = get $group . | default (dict) }}{{ end }}
{{- $key := splitList "." $field.path | last }}
{{- if not (deepEqual (get $group $key) $field.default) }}
  {{- $_ := set $changed $field.path (get $group $key) }}
{{- end }}
{{- $removed = append $removed $field.remove }}
{{- end }}
{{- range $path := $removed }}
{{- $group := $hook }}
{{- range splitList "." $path | initial }}{{ $group = get $group . | default (dict) }}{{ end }}
{{- $key := splitList "." $path | last }}
{{- $_ := unset $group $key }}
{{- end }}
{{- /* The result is stored in a ConfigMap, which must not expose a Secret. */}}
{{- range $changed.extraManifests }}
  {{- if regexMatch `kind\W+Secret\b` (toJson .) }}
    {{- $_ := set $changed "extraManifests" (without $changed.extraManifests .) }}
  {{- end }}
{{- end }}
{{- $size := add (len (toJson $hook)) (len (toJson $changed)) }}
{{- if gt $size 1048576 }}
{{- $_ := set $root.midships "refusal" (printf "The values have %d KiB, but must fit in a ConfigMap of 1 MiB. Run `midships check` to find the largest field and its alternatives."
      (div $size 1024)) }}
{{- end }}
{{- $_ := set $root.midships "hookValues" $hook }}
{{- $_ := set $root.midships "manifestValues" $changed }}
{{- end }}
