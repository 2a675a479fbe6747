{{/* Normalizes .Values in place, as fields.json describes, so that other templates see one spelling of each value. */}}

{{/* Every template includes this first. It runs once and leaves its results in .midships. */}}
{{- define "redis@0.8.0.prepare" -}}
{{- if not .midships }}
{{- $fields := .Files.Get "fields.json" | mustFromJson }}
{{- $_ := set . "midships" (dict "warnings" (list) "includes" $fields.includes "pods" (dict) "defaulted" (dict) "rules" (.Files.Get "rules.json" | mustFromJson)) }}
{{- $_ := set .midships "versions" (.Files.Get "versions.yaml" | fromYaml) }}
{{- include "redis@0.8.0.normalize" (dict "value" .Values "shape" $fields.shape "path" "" "state" .midships) }}
{{- include "redis@0.8.0.selectOwnImage" (list . "hook" "midships/hook" "0.8.0") }}
{{- include "redis@0.8.0.detectPlatform" . }}
{{- range $fields.globals }}
{{- include "redis@0.8.0.applyGlobal" (list $ .) }}
{{- end }}
{{- if .Values.tls.issuerRef.name }}
{{- $_ := set .midships "createsSecrets" true }}
{{- $_ := set .Values.tls "secretName" (.Values.tls.secretName | default (print (include "redis@0.8.0.fullName" .) "-tls")) }}
{{- end }}
{{- include "redis@0.8.0.planFirstInstall" . }}
{{- include "redis@0.8.0.raiseVolumeSizes" . }}
{{- include "redis@0.8.0.storeValues" . }}
{{- include "redis@0.8.0.allowScaleDown" . }}
{{- include "redis@0.8.0.guardPlaceholder" . }}
{{- end }}
{{- end }}

{{/* A chart runs the programs of its own version. `--reuse-values` and portals resubmit the image of an earlier chart. */}}
{{- define "redis@0.8.0.selectOwnImage" -}}
{{- $image := (get (first .).Values (index . 1)).image }}
{{- range $isReplaced := list false true }}
{{- $version := regexFind `^v?[0-9]+\.[0-9]+\.[0-9]+` (toString $image.tag) }}
{{- if not (and $version (semverCompare "< 0.8.0" $version)) }}
{{- else if $isReplaced }}
{{- fail (printf (print
        "%[1]s.image.tag: %[2]s is older than this chart. Copy the image of 0.8.0 to %[3]s and set %[1]s.image.tag to its tag, "
        "or remove %[1]s.image from your values and upgrade with --reset-then-reuse-values.") (index $ 1) $version
      $image.repository) }}
{{- else if eq $image.repository (index $ 2) }}
{{- $_ := set $image "tag" (last $) }}
{{- end }}
{{- end }}
{{- end }}

{{/* Replaces .value with its canonical form. With .isNew, the whole group was absent. */}}
{{- define "redis@0.8.0.normalize" -}}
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
        {{- if $field.isPinned }}{{ $_ := set $.state.defaulted (print $.path $name) "default" }}{{ end }}
      {{- end }}
    {{- end }}
    {{- range $key := keys $value }}
      {{- if hasPrefix "x-" $key }}
        {{- $_ := unset $value $key }}
      {{- else if and (eq $kind "resources") (not (hasKey $fields $key)) }}
        {{- if not (kindIs "invalid" (index $value $key)) }}{{ $_ := set $value.other $key (index $value $key) }}{{ end }}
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
        {{- include "redis@0.8.0.normalize" $call }}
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
    {{- include "redis@0.8.0.normalize" (dict "value" . "shape" $shape.each "path" $.path "state" $.state) }}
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
{{- define "redis@0.8.0.applyGlobal" -}}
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
{{- if deepEqual $new $current }}
{{- else if and (hasPrefix "cattle." $target.key) (eq (dig "imageRegistry" "none" $root.midships.applied) "") }}
  {{- $_ := set $root.midships "warnings" (append $root.midships.warnings
        (printf "global.%s is ignored because this release was installed without it. To apply it, set imageRegistry." $target.key)) }}
{{- else if and $isValid (not $root.midships.legacyDefaults) }}
  {{- $_ := set $group $key $new }}
{{- else }}
  {{- $reason := ternary "this release keeps the defaults of an older chart. To apply it, set platform.legacyDefaults to Disabled" "its value is malformed" $isValid }}
  {{- $_ := set $root.midships "warnings" (append $root.midships.warnings (printf "global.%s is ignored because %s." $target.key $reason)) }}
{{- end }}
{{- end }}
{{- end }}

{{/* Sets .midships.hookValues to the values for `desired.json`. */}}
{{- define "redis@0.8.0.storeValues" -}}
{{- $values := omit .Values "global" "enabled" | toJson | fromJson }}
{{- /* The result is stored in a ConfigMap, which must not expose a Secret. A template or a List can contain one. */}}
{{- range $values.extraManifests }}
  {{- $kind := "" }}
  {{- if kindIs "map" . }}{{ $kind = toString .kind }}{{ end }}
  {{- $text := toJson . }}
  {{- $hasSecret := and (regexMatch `kind(\W|\\[nrt])+Secret(List)?\b` $text) (regexMatch `(\b|\\[nrt])(data|stringData)\b` $text) }}
  {{- if or (eq $kind "Secret") (and (ne $kind "ConfigMap") $hasSecret) }}
    {{- $_ := set $values "extraManifests" (without $values.extraManifests .) }}
  {{- end }}
{{- end }}
{{- $_ := set .midships "hasAllManifests" (deepEqual (len (default (list) $values.extraManifests)) (len (default (list) .Values.extraManifests))) }}
{{- $size := len (toJson $values) }}
{{- if gt $size 1048576 }}
{{- $_ := set .midships "refusal" (printf "The values have %d KiB, but must fit in a ConfigMap of 1 MiB. Run `midships check` to find the largest field and its alternatives."
      (div $size 1024)) }}
{{- end }}
{{- $_ := set .midships "hookValues" $values }}
{{- end }}
