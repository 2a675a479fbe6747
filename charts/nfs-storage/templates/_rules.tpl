{{/* What the schema cannot say: each rule writes a line `path|found` for what it refuses. */}}

{{- define "nfs-storage.rule.mount-options-are-distinct" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.nfs.mountOptions }}
{{- $identity := (splitList "=" (default "" $item | toString) | first) }}
{{- if (hasKey $seen $identity) }}
nfs.mountOptions[{{ $index }}]|{{ (default "" $item | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "nfs-storage.rule.nested-directories-are-not-deleted" -}}
{{- if (and (eq $.Values.storageClass.reclaimPolicy "Delete") (eq $.Values.storageClass.onDelete "Delete") (or (contains "/" $.Values.storageClass.pathPattern))) }}
storageClass.pathPattern|{{ $.Values.storageClass.pathPattern }}
{{- end }}
{{- end }}

{{- define "nfs-storage.rule.archives-have-names-of-their-own" -}}
{{- if (and (eq $.Values.storageClass.reclaimPolicy "Delete") (eq $.Values.storageClass.onDelete "Archive") $.Values.storageClass.pathPattern) }}
storageClass.pathPattern|{{ $.Values.storageClass.pathPattern }}
{{- end }}
{{- end }}

{{- define "nfs-storage.rule.requests-are-within-limits.provisioner" -}}
{{- $resources := .Values.provisioner.resources }}
{{- if gt (include "nfs-storage.mebibytes" $resources.requests.memory | int) (include "nfs-storage.mebibytes" $resources.limits.memory | int) }}
provisioner.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "nfs-storage.quantity" $request | float64) (include "nfs-storage.quantity" $limit | float64)) }}
provisioner.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "nfs-storage.thousandths" $resources.requests.cpu | int) (include "nfs-storage.thousandths" $resources.limits.cpu | int) }}
provisioner.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "nfs-storage.rule.labels-are-not-owned.commonLabels" -}}
{{- range $key, $value := $.Values.commonLabels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
commonLabels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "nfs-storage.rule.labels-are-not-owned.provisioner.pod.labels" -}}
{{- range $key, $value := $.Values.provisioner.pod.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
provisioner.pod.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "nfs-storage.rule.annotations-are-not-hooks.commonAnnotations" -}}
{{- range $key, $value := $.Values.commonAnnotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
commonAnnotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "nfs-storage.rule.annotations-are-not-hooks.provisioner.pod.annotations" -}}
{{- range $key, $value := $.Values.provisioner.pod.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
provisioner.pod.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "nfs-storage.rule.names-fit" -}}
{{- if (gt (len (include "nfs-storage.fullName" $)) 63) }}
Release.Name|{{ (printf "%v with %v characters" (include "nfs-storage.fullName" $) (len (include "nfs-storage.fullName" $))) }}
{{- end }}
{{- end }}

{{- define "nfs-storage.rule.text-is-printable" -}}
{{- include "nfs-storage.unprintable" (list "" (omit .Values "global")) }}
{{- end }}

{{/* Reports characters that would not stay text. Takes a list of a path and its value. */}}
{{- define "nfs-storage.unprintable" -}}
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
{{- include "nfs-storage.unprintable" (list $path $key) }}
{{- include "nfs-storage.unprintable" (list (print $path "." $key | trimPrefix ".") $member) }}
{{- else }}
{{- include "nfs-storage.unprintable" (list (printf "%s[%d]" $path $key) $member) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Everything that is refused, at once. What does not matter with these values is not looked at. */}}
{{- define "nfs-storage.refuse" -}}
{{- $findings := list }}
{{- $hidden := list }}
{{- if not (and true (has (toString (.Values.storageClass).reclaimPolicy) (list "Delete"))) }}
{{- $hidden = append $hidden "storageClass.onDelete" }}
{{- end }}
{{- if and (and true ) (empty .Values.nfs.server) }}
{{- $findings = append $findings "nfs.server: found no value; allowed: a value; set the field" }}
{{- end }}
{{- if and (and true ) (empty .Values.nfs.path) }}
{{- $findings = append $findings "nfs.path: found no value; allowed: a value; set the field" }}
{{- end }}
{{- $violations := list }}
{{- $taken := list }}
{{- $taken = list "provisioner" "owner" "program" }}
{{- range $list, $containers := pick .Values.provisioner.pod "initContainers" "sidecars" }}
{{- range $index, $container := $containers }}
{{- $path := printf "provisioner.pod.%s[%d].name" $list $index }}
{{- if has .name $taken }}
{{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: each name once, and none that the chart's own containers use; rename the container")) }}
{{- end }}
{{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "nfs-storage.rule.mount-options-are-distinct" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each option once; remove the duplicate option" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "nfs-storage.rule.nested-directories-are-not-deleted" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a pattern without slashes while storageClass.onDelete is Delete; remove the slashes from storageClass.pathPattern, or set storageClass.onDelete to Retain; with a nested path the provisioner deletes the wrong directory" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "nfs-storage.rule.archives-have-names-of-their-own" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: an empty pattern while storageClass.onDelete is Archive; clear storageClass.pathPattern, or set storageClass.onDelete to Retain; archiving a recreated PVC would collide with its earlier archive" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "nfs-storage.rule.requests-are-within-limits.provisioner" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "nfs-storage.rule.labels-are-not-owned.commonLabels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "nfs-storage.rule.labels-are-not-owned.provisioner.pod.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "nfs-storage.rule.annotations-are-not-hooks.commonAnnotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "nfs-storage.rule.annotations-are-not-hooks.provisioner.pod.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "nfs-storage.rule.names-fit" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a full name of at most 63 characters; choose a shorter release name; the suffix -nfs-storage is omitted if the name already contains nfs-storage" }}
{{- if or $.Values.nameOverride $.Values.fullnameOverride }}
{{- $parts = dict "_0" (ternary "nameOverride" "fullnameOverride" (empty $.Values.fullnameOverride)) "_1" $parts._1 }}
{{- $advice = print "; allowed: " "a full name of at most 63 characters" "; choose a shorter name" }}
{{- end }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "nfs-storage.rule.text-is-printable" .) }}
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
