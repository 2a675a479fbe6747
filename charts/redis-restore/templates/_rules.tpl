{{/*
What the schema cannot check. Each rule prints a line `path|found` per violation, and rules.json has its message. A rule that applies to
several fields runs once for each, with its path in $.section and its value in $.field.
*/}}

{{- define "redis-restore@0.8.0.rule.requests-are-within-limits" -}}
{{- $resources := .Values.hook.resources }}
{{- if gt (include "redis-restore@0.8.0.mebibytes" $resources.requests.memory | int) (include "redis-restore@0.8.0.mebibytes" $resources.limits.memory | int) }}
hook.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "redis-restore@0.8.0.quantity" $request | float64) (include "redis-restore@0.8.0.quantity" $limit | float64)) }}
hook.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "redis-restore@0.8.0.thousandths" $resources.requests.cpu | int) (include "redis-restore@0.8.0.thousandths" $resources.limits.cpu | int) }}
hook.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-restore@0.8.0.rule.labels-are-not-owned" -}}
{{- range $key, $value := $.field }}
{{- if or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by") }}
{{ $.section }}.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-restore@0.8.0.rule.annotations-are-not-hooks" -}}
{{- range $key, $value := $.field }}
{{- if or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key) }}
{{ $.section }}.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-restore@0.8.0.rule.names-fit" -}}
{{- if gt (len (include "redis-restore@0.8.0.fullName" $)) 59 }}
Release.Name|{{ printf "%v with %v characters" (include "redis-restore@0.8.0.fullName" $) (len (include "redis-restore@0.8.0.fullName" $)) }}
{{- end }}
{{- end }}

{{- define "redis-restore@0.8.0.rule.text-is-printable" -}}
{{- include "redis-restore@0.8.0.unprintable" (list "" (omit .Values "global")) }}
{{- end }}

{{/* Runs the rules of a list from rules.json, and prints their violations as a JSON list of paths and messages. */}}
{{- define "redis-restore@0.8.0.violations" -}}
{{- $context := omit .root "field" }}
{{- $violations := list }}
{{- range $rule := .rules }}
  {{- range $section := $rule.sections }}
    {{- $field := $context.Values }}
    {{- range splitList "." $section }}{{ $field = and (kindIs "map" $field) (index $field .) }}{{ end }}
    {{- $_ := set (set $context "section" $section) "field" $field }}
    {{- range include (print "redis-restore@0.8.0.rule." $rule.id) $context | splitList "\n" }}
      {{- with trim . }}
      {{- $parts := splitn "|" 2 . }}
      {{- $path := $parts._0 }}
      {{- $hint := get $rule.hints $path | default $rule.hint }}
      {{- if and (eq $rule.id "names-fit") (or $context.Values.nameOverride $context.Values.fullnameOverride) }}
        {{- $path = ternary "nameOverride" "fullnameOverride" (empty $context.Values.fullnameOverride) }}
        {{- $hint = "choose a shorter name" }}
      {{- end }}
      {{- $violations = append $violations (list $path (print $path ": found " $parts._1 "; allowed: " $rule.allowed "; " $hint)) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toJson $violations }}
{{- end }}

{{/* The value at a dotted path, as JSON. Takes a list of the root and the path. */}}
{{- define "redis-restore@0.8.0.valueAt" -}}
{{- $value := (first .).Values }}
{{- range last . | splitList "." }}{{ $value = and (kindIs "map" $value) (index $value .) }}{{ end }}
{{- toJson $value }}
{{- end }}

{{/* Prints the fields that fail a condition from rules.json. Takes a list of the root and the condition. */}}
{{- define "redis-restore@0.8.0.unmet" -}}
{{- range $path, $values := last . }}
{{- if not (has (include "redis-restore@0.8.0.valueAt" (list (first $) $path) | trimAll `"`) $values) }}{{ $path }}{{ end }}
{{- end }}
{{- end }}

{{/* Reports characters that would not stay text. Takes a list of a path and its value. */}}
{{- define "redis-restore@0.8.0.unprintable" -}}
{{- $path := first . }}
{{- $value := last . }}
{{- if kindIs "string" $value }}
{{- $verbatim := ternary `\x00-\x08\x0a-\x1f` "" (regexMatch `^[^.]+\.configuration(\.|$)` $path) }}
{{- with regexFind (printf `[%s\x7f-\x9f\x{2028}\x{2029}\x{fffe}\x{ffff}]` $verbatim) $value }}
{{ $path }}|the character {{ printf "%+q" . }}
{{- end }}
{{- else if regexMatch `[\\\x7f-\x9f\x{fffe}\x{ffff}]` (toJson $value) }}
{{- range $key, $member := $value }}
{{- if kindIs "string" $key }}
{{- include "redis-restore@0.8.0.unprintable" (list $path $key) }}
{{- include "redis-restore@0.8.0.unprintable" (list (print $path "." $key | trimPrefix ".") $member) }}
{{- else }}
{{- include "redis-restore@0.8.0.unprintable" (list (printf "%s[%d]" $path $key) $member) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Everything that is refused, at once. What does not matter with these values is not looked at. */}}
{{- define "redis-restore@0.8.0.refuse" -}}
{{- $findings := list }}
{{- $data := .midships.rules }}
{{- range $data.required }}
  {{- if and (not (include "redis-restore@0.8.0.unmet" (list $ .when))) (has (include "redis-restore@0.8.0.valueAt" (list $ .path)) (list `""` "[]" "{}" "null" "false")) }}
    {{- $findings = append $findings .finding }}
  {{- end }}
{{- end }}
{{- $violations := include "redis-restore@0.8.0.violations" (dict "root" . "rules" $data.rules) | fromJsonArray }}
{{- range $pod, $taken := $data.containers.reserved }}
  {{- range $list, $containers := pick (include "redis-restore@0.8.0.valueAt" (list $ $pod) | fromJson) "initContainers" "sidecars" }}
    {{- range $index, $container := $containers }}
      {{- $path := printf "%s.%s[%d].name" $pod $list $index }}
      {{- if has .name $taken }}
        {{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: " $data.containers.allowed "; " $data.containers.hint)) }}
      {{- end }}
      {{- $taken = append $taken .name }}
    {{- end }}
  {{- end }}
{{- end }}
{{- range $violation := $violations }}
  {{- $path := first $violation }}
  {{- $matters := not (and $.Values.fullnameOverride (eq $path "Release.Name")) }}
  {{- range $data.conditions }}
    {{- if and (or (eq $path .path) (hasPrefix (print .path ".") $path) (hasPrefix (print .path "[") $path)) (include "redis-restore@0.8.0.unmet" (list $ .when)) }}
      {{- $matters = false }}
    {{- end }}
  {{- end }}
  {{- if $matters }}
    {{- $findings = append $findings (last $violation) }}
  {{- end }}
{{- end }}
{{- $findings = concat $findings (.midships.unstated | default (list)) }}
{{- if $findings }}
{{- fail (printf "invalid values:\n%s" (join "\n" (sortAlpha $findings))) }}
{{- end }}
{{- end }}
