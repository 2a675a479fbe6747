{{/* Cross-field rules. Each writes a line `path|found` per violation. */}}

{{- define "redis-restore.rule.requests-are-within-limits.hook" -}}
{{- $resources := .Values.hook.resources }}
{{- if gt (include "redis-restore.mebibytes" $resources.requests.memory | int) (include "redis-restore.mebibytes" $resources.limits.memory | int) }}
hook.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "redis-restore.quantity" $request | float64) (include "redis-restore.quantity" $limit | float64)) }}
hook.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "redis-restore.thousandths" $resources.requests.cpu | int) (include "redis-restore.thousandths" $resources.limits.cpu | int) }}
hook.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-restore.rule.labels-are-not-owned.commonLabels" -}}
{{- range $key, $value := $.Values.commonLabels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
commonLabels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-restore.rule.labels-are-not-owned.hook.labels" -}}
{{- range $key, $value := $.Values.hook.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
hook.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-restore.rule.annotations-are-not-hooks.commonAnnotations" -}}
{{- range $key, $value := $.Values.commonAnnotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
commonAnnotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-restore.rule.annotations-are-not-hooks.hook.annotations" -}}
{{- range $key, $value := $.Values.hook.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
hook.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "redis-restore.rule.names-fit" -}}
{{- if (gt (len (include "redis-restore.fullName" $)) 59) }}
Release.Name|{{ (printf "%v with %v characters" (include "redis-restore.fullName" $) (len (include "redis-restore.fullName" $))) }}
{{- end }}
{{- end }}

{{- define "redis-restore.rule.text-is-printable" -}}
{{- include "redis-restore.unprintable" (list "" (omit .Values "global")) }}
{{- end }}

{{/* Reports characters that would not stay text. Takes a list of a path and its value. */}}
{{- define "redis-restore.unprintable" -}}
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
{{- include "redis-restore.unprintable" (list $path $key) }}
{{- include "redis-restore.unprintable" (list (print $path "." $key | trimPrefix ".") $member) }}
{{- else }}
{{- include "redis-restore.unprintable" (list (printf "%s[%d]" $path $key) $member) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Everything that is refused, at once. What does not matter with these values is not looked at. */}}
{{- define "redis-restore.refuse" -}}
{{- $findings := list }}
{{- $hidden := list }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "true"))) }}
{{- $hidden = append $hidden "liveSource.host" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "true"))) }}
{{- $hidden = append $hidden "liveSource.port" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "true"))) }}
{{- $hidden = append $hidden "liveSource.authentication" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "true"))) }}
{{- $hidden = append $hidden "liveSource.tlsSecretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "true"))) }}
{{- $hidden = append $hidden "liveSource.allowWrites" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "false"))) }}
{{- $hidden = append $hidden "source" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "false")) (has (toString (.Values.source).type) (list "S3"))) }}
{{- $hidden = append $hidden "source.s3" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "false")) (has (toString (.Values.source).type) (list "S3")) (has (toString (.Values.source).s3.authentication) (list "Secret"))) }}
{{- $hidden = append $hidden "source.s3.secretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "false")) (has (toString (.Values.source).type) (list "S3")) (has (toString (.Values.source).s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "source.s3.roleArn" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "false")) (has (toString (.Values.source).type) (list "S3")) (has (toString (.Values.source).s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "source.s3.stsEndpoint" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "false")) (has (toString (.Values.source).type) (list "S3")) (has (toString (.Values.source).s3.authentication) (list "WebIdentity"))) }}
{{- $hidden = append $hidden "source.s3.audience" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "false")) (has (toString (.Values.source).type) (list "PVC"))) }}
{{- $hidden = append $hidden "source.claimName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "false"))) }}
{{- $hidden = append $hidden "release" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "false"))) }}
{{- $hidden = append $hidden "backup" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "false"))) }}
{{- $hidden = append $hidden "files" }}
{{- end }}
{{- if not (and true (has (toString (.Values.liveSource).enabled) (list "false"))) }}
{{- $hidden = append $hidden "identitySecretName" }}
{{- end }}
{{- if and (and true ) (empty .Values.target) }}
{{- $findings = append $findings "target: found no value; allowed: a value; set the field" }}
{{- end }}
{{- if and (and true (has (toString (.Values.liveSource).enabled) (list "true"))) (empty .Values.liveSource.host) }}
{{- $findings = append $findings "liveSource.host: found no value; allowed: a value when liveSource.enabled == true; set the field, or change liveSource.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.liveSource).enabled) (list "false")) (has (toString (.Values.source).type) (list "S3"))) (empty .Values.source.s3.bucket) }}
{{- $findings = append $findings "source.s3.bucket: found no value; allowed: a value when liveSource.enabled == false && source.type == S3; set the field, or change source.type" }}
{{- end }}
{{- if and (and true (has (toString (.Values.liveSource).enabled) (list "false")) (has (toString (.Values.source).type) (list "S3")) (has (toString (.Values.source).s3.authentication) (list "Secret"))) (empty .Values.source.s3.secretName) }}
{{- $findings = append $findings "source.s3.secretName: found no value; allowed: a value when liveSource.enabled == false && source.type == S3 && source.s3.authentication == Secret; set the field, or change source.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.liveSource).enabled) (list "false")) (has (toString (.Values.source).type) (list "S3")) (has (toString (.Values.source).s3.authentication) (list "WebIdentity"))) (empty .Values.source.s3.roleArn) }}
{{- $findings = append $findings "source.s3.roleArn: found no value; allowed: a value when liveSource.enabled == false && source.type == S3 && source.s3.authentication == WebIdentity; set the field, or change source.s3.authentication" }}
{{- end }}
{{- if and (and true (has (toString (.Values.liveSource).enabled) (list "false")) (has (toString (.Values.source).type) (list "PVC"))) (empty .Values.source.claimName) }}
{{- $findings = append $findings "source.claimName: found no value; allowed: a value when liveSource.enabled == false && source.type == PVC; set the field, or change source.type" }}
{{- end }}
{{- $violations := list }}
{{- $taken := list }}
{{- range $line := splitList "\n" (include "redis-restore.rule.requests-are-within-limits.hook" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-restore.rule.labels-are-not-owned.commonLabels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-restore.rule.labels-are-not-owned.hook.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-restore.rule.annotations-are-not-hooks.commonAnnotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-restore.rule.annotations-are-not-hooks.hook.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-restore.rule.names-fit" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a full name of at most 59 characters; choose a shorter release name" }}
{{- if or $.Values.nameOverride $.Values.fullnameOverride }}
{{- $parts = dict "_0" (ternary "nameOverride" "fullnameOverride" (empty $.Values.fullnameOverride)) "_1" $parts._1 }}
{{- $advice = print "; allowed: " "a full name of at most 59 characters" "; choose a shorter name" }}
{{- end }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "redis-restore.rule.text-is-printable" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: text without control characters or Unicode line separators; remove the character; it is usually invisible, so retype the value" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $violation := $violations }}
{{- $path := first $violation }}
{{- $matters := not (and $.Values.fullnameOverride (eq $path "Release.Name")) }}
{{- range $place := $hidden }}
{{- if or (eq $path $place) (hasPrefix (print $place ".") $path) (hasPrefix (print $place "[") $path) }}
{{- $matters = false }}
{{- end }}
{{- end }}
{{- if $matters }}
{{- $findings = append $findings (last $violation) }}
{{- end }}
{{- end }}
{{- if $findings }}
{{- fail (printf "invalid values:\n%s" (join "\n" (sortAlpha $findings))) }}
{{- end }}
{{- end }}
