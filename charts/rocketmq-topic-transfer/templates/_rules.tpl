{{/* What the schema cannot say: each rule writes a line `path|found` for what it refuses. */}}

{{- define "rocketmq-topic-transfer.rule.required" -}}
{{- if (not (or $.Values.topic $.Values.topics)) }}
topic|{{ "no value" }}
{{- end }}
{{- end }}

{{- define "rocketmq-topic-transfer.rule.sides-are-named.source" -}}
{{- if (not (or $.Values.source.release $.Values.source.cluster)) }}
source.release|{{ "no value" }}
{{- end }}
{{- end }}

{{- define "rocketmq-topic-transfer.rule.sides-are-named.target" -}}
{{- if (not (or $.Values.target.release $.Values.target.cluster)) }}
target.release|{{ "no value" }}
{{- end }}
{{- end }}

{{- define "rocketmq-topic-transfer.rule.name-servers-are-found" -}}
{{- if (not (or $.Values.source.release $.Values.nameServers.addresses)) }}
nameServers.addresses|{{ "no address" }}
{{- end }}
{{- end }}

{{- define "rocketmq-topic-transfer.rule.sides-differ" -}}
{{- if (and (or $.Values.source.release $.Values.source.cluster) (eq (toRawJson $.Values.source) (toRawJson $.Values.target))) }}
target.release|{{ $.Values.target.release }}
{{- end }}
{{- end }}

{{- define "rocketmq-topic-transfer.rule.deadline-covers-estimate" -}}
{{- if (and (ne (int $.Values.hook.deadlineSeconds) 0) (lt (int $.Values.hook.deadlineSeconds) (include "rocketmq-topic-transfer.estimateSeconds" $ | int))) }}
hook.deadlineSeconds|{{ (printf "%v s with an estimate of %v s" (int $.Values.hook.deadlineSeconds) (include "rocketmq-topic-transfer.estimateSeconds" $ | int)) }}
{{- end }}
{{- end }}

{{- define "rocketmq-topic-transfer.rule.requests-are-within-limits.hook" -}}
{{- $resources := .Values.hook.resources }}
{{- if gt (include "rocketmq-topic-transfer.mebibytes" $resources.requests.memory | int) (include "rocketmq-topic-transfer.mebibytes" $resources.limits.memory | int) }}
hook.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "rocketmq-topic-transfer.quantity" $request | float64) (include "rocketmq-topic-transfer.quantity" $limit | float64)) }}
hook.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "rocketmq-topic-transfer.thousandths" $resources.requests.cpu | int) (include "rocketmq-topic-transfer.thousandths" $resources.limits.cpu | int) }}
hook.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq-topic-transfer.rule.labels-are-not-owned.commonLabels" -}}
{{- range $key, $value := $.Values.commonLabels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
commonLabels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq-topic-transfer.rule.labels-are-not-owned.hook.labels" -}}
{{- range $key, $value := $.Values.hook.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
hook.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq-topic-transfer.rule.annotations-are-not-hooks.commonAnnotations" -}}
{{- range $key, $value := $.Values.commonAnnotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
commonAnnotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq-topic-transfer.rule.annotations-are-not-hooks.hook.annotations" -}}
{{- range $key, $value := $.Values.hook.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
hook.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "rocketmq-topic-transfer.rule.names-fit" -}}
{{- if (gt (len (include "rocketmq-topic-transfer.fullName" $)) 63) }}
Release.Name|{{ (printf "%v with %v characters" (include "rocketmq-topic-transfer.fullName" $) (len (include "rocketmq-topic-transfer.fullName" $))) }}
{{- end }}
{{- end }}

{{- define "rocketmq-topic-transfer.rule.text-is-printable" -}}
{{- include "rocketmq-topic-transfer.unprintable" (list "" (omit .Values "global")) }}
{{- end }}

{{/* Reports characters that would not stay text. Takes a list of a path and its value. */}}
{{- define "rocketmq-topic-transfer.unprintable" -}}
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
{{- include "rocketmq-topic-transfer.unprintable" (list $path $key) }}
{{- include "rocketmq-topic-transfer.unprintable" (list (print $path "." $key | trimPrefix ".") $member) }}
{{- else }}
{{- include "rocketmq-topic-transfer.unprintable" (list (printf "%s[%d]" $path $key) $member) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Everything that is refused, at once. What does not matter with these values is not looked at. */}}
{{- define "rocketmq-topic-transfer.refuse" -}}
{{- $findings := list }}
{{- $hidden := list }}
{{- $violations := list }}
{{- $taken := list }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.required" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a topic name; set topic, or list several in topics" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.sides-are-named.source" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a release name or a cluster name; set release to a release of the rocketmq chart, or set cluster to a brokerClusterName" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.sides-are-named.target" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a release name or a cluster name; set release to a release of the rocketmq chart, or set cluster to a brokerClusterName" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.name-servers-are-found" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at least one address while source.release is empty; add a name server shared by source and target to nameServers.addresses, such as shop-rocketmq-name-server-0.shop-rocketmq-name-server:9876" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.sides-differ" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a target that differs from the source; change target.release, target.cluster or target.groups" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.deadline-covers-estimate" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: 0, or at least the estimated duration of the longest operation; set hook.deadlineSeconds to 0 to derive it automatically" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.requests-are-within-limits.hook" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.labels-are-not-owned.commonLabels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.labels-are-not-owned.hook.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.annotations-are-not-hooks.commonAnnotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.annotations-are-not-hooks.hook.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.names-fit" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a full name of at most 63 characters; choose a shorter release name; the suffix -rocketmq-topic-transfer is omitted if the name already contains rocketmq-topic-transfer" }}
{{- if or $.Values.nameOverride $.Values.fullnameOverride }}
{{- $parts = dict "_0" (ternary "nameOverride" "fullnameOverride" (empty $.Values.fullnameOverride)) "_1" $parts._1 }}
{{- $advice = print "; allowed: " "a full name of at most 63 characters" "; choose a shorter name" }}
{{- end }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "rocketmq-topic-transfer.rule.text-is-printable" .) }}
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
