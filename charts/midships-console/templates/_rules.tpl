{{/* What the schema cannot say: each rule writes a line `path|found` for what it refuses. */}}

{{- define "midships-console.rule.requests-are-within-limits.console" -}}
{{- $resources := .Values.console.resources }}
{{- if gt (include "midships-console.mebibytes" $resources.requests.memory | int) (include "midships-console.mebibytes" $resources.limits.memory | int) }}
console.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "midships-console.quantity" $request | float64) (include "midships-console.quantity" $limit | float64)) }}
console.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "midships-console.thousandths" $resources.requests.cpu | int) (include "midships-console.thousandths" $resources.limits.cpu | int) }}
console.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}
{{- end }}

{{- define "midships-console.rule.labels-are-not-owned.commonLabels" -}}
{{- range $key, $value := $.Values.commonLabels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
commonLabels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "midships-console.rule.labels-are-not-owned.console.pod.labels" -}}
{{- range $key, $value := $.Values.console.pod.labels }}
{{- if (or (or (hasPrefix "helm.sh/" $key) (hasPrefix "midships/" $key)) (eq $key "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/managed-by")) }}
console.pod.labels.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "midships-console.rule.annotations-are-not-hooks.commonAnnotations" -}}
{{- range $key, $value := $.Values.commonAnnotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
commonAnnotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "midships-console.rule.annotations-are-not-hooks.console.pod.annotations" -}}
{{- range $key, $value := $.Values.console.pod.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
console.pod.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "midships-console.rule.annotations-are-not-hooks.ingress.annotations" -}}
{{- range $key, $value := $.Values.ingress.annotations }}
{{- if (or (hasPrefix "helm.sh/" $key) (hasPrefix "argocd.argoproj.io/hook" $key)) }}
ingress.annotations.{{ $key }}|{{ $key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "midships-console.rule.names-fit" -}}
{{- if (gt (len (include "midships-console.fullName" $)) 63) }}
Release.Name|{{ (printf "%v with %v characters" (include "midships-console.fullName" $) (len (include "midships-console.fullName" $))) }}
{{- end }}
{{- end }}

{{- define "midships-console.rule.text-is-printable" -}}
{{- include "midships-console.unprintable" (list "" (omit .Values "global")) }}
{{- end }}

{{- define "midships-console.rule.cluster-names-are-distinct" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.fleet.clusters }}
{{- $identity := (default "" $item.name | toString) }}
{{- if (or (hasKey $seen $identity) (eq (default "" $item.name | toString) $.Values.fleet.name)) }}
fleet.clusters[{{ $index }}].name|{{ (default "" $item.name | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{- define "midships-console.rule.clusters-have-their-own-prometheus" -}}
{{- $seen := dict }}
{{- range $index, $item := $.Values.fleet.clusters }}
{{- $identity := (printf "%v %v" (regexReplaceAll "/+$" (default "" $item.prometheusUrl | toString) "") (default "" $item.prometheusTokenSecretName | toString)) }}
{{- if (and (default "" $item.prometheusUrl | toString) (or (hasKey $seen $identity) (eq (printf "%v %v" (regexReplaceAll "/+$" (default "" $item.prometheusUrl | toString) "") (default "" $item.prometheusTokenSecretName | toString)) (printf "%v %v" (regexReplaceAll "/+$" $.Values.console.prometheus.url "") $.Values.console.prometheus.tokenSecretName)))) }}
fleet.clusters[{{ $index }}].prometheusUrl|{{ (default "" $item.prometheusUrl | toString) }}
{{- end }}
{{- $_ := set $seen $identity 1 }}
{{- end }}
{{- end }}

{{/* Reports characters that would not stay text. Takes a list of a path and its value. */}}
{{- define "midships-console.unprintable" -}}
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
{{- include "midships-console.unprintable" (list $path $key) }}
{{- include "midships-console.unprintable" (list (print $path "." $key | trimPrefix ".") $member) }}
{{- else }}
{{- include "midships-console.unprintable" (list (printf "%s[%d]" $path $key) $member) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Everything that is refused, at once. What does not matter with these values is not looked at. */}}
{{- define "midships-console.refuse" -}}
{{- $findings := list }}
{{- $hidden := list }}
{{- if not (and true (has (toString (.Values.console).terminal.enabled) (list "true"))) }}
{{- $hidden = append $hidden "console.terminal.idleTimeoutSeconds" }}
{{- end }}
{{- if not (and true (has (toString (.Values.console).terminal.enabled) (list "true"))) }}
{{- $hidden = append $hidden "console.terminal.allowedOrigins" }}
{{- end }}
{{- if not (and true (has (toString (.Values.ingress).enabled) (list "true"))) }}
{{- $hidden = append $hidden "ingress.className" }}
{{- end }}
{{- if not (and true (has (toString (.Values.ingress).enabled) (list "true"))) }}
{{- $hidden = append $hidden "ingress.host" }}
{{- end }}
{{- if not (and true (has (toString (.Values.ingress).enabled) (list "true"))) }}
{{- $hidden = append $hidden "ingress.tlsSecretName" }}
{{- end }}
{{- if not (and true (has (toString (.Values.ingress).enabled) (list "true"))) }}
{{- $hidden = append $hidden "ingress.annotations" }}
{{- end }}
{{- if not (and true (has (toString (.Values.route).enabled) (list "true"))) }}
{{- $hidden = append $hidden "route.gateway" }}
{{- end }}
{{- if not (and true (has (toString (.Values.route).enabled) (list "true"))) }}
{{- $hidden = append $hidden "route.gatewayNamespace" }}
{{- end }}
{{- if not (and true (has (toString (.Values.route).enabled) (list "true"))) }}
{{- $hidden = append $hidden "route.host" }}
{{- end }}
{{- if not (and true (has (toString (.Values.networkPolicy).enabled) (list "true"))) }}
{{- $hidden = append $hidden "networkPolicy.clients" }}
{{- end }}
{{- if and (and true (has (toString (.Values.ingress).enabled) (list "true"))) (empty .Values.ingress.host) }}
{{- $findings = append $findings "ingress.host: found no value; allowed: a value when ingress.enabled == true; set the field, or change ingress.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.ingress).enabled) (list "true"))) (empty .Values.ingress.tlsSecretName) }}
{{- $findings = append $findings "ingress.tlsSecretName: found no value; allowed: a value when ingress.enabled == true; set the field, or change ingress.enabled" }}
{{- end }}
{{- if and (and true (has (toString (.Values.route).enabled) (list "true"))) (empty .Values.route.gateway) }}
{{- $findings = append $findings "route.gateway: found no value; allowed: a value when route.enabled == true; set the field, or change route.enabled" }}
{{- end }}
{{- $violations := list }}
{{- $taken := list }}
{{- $taken = list "console" "owner" "program" }}
{{- range $list, $containers := pick .Values.console.pod "initContainers" "sidecars" }}
{{- range $index, $container := $containers }}
{{- $path := printf "console.pod.%s[%d].name" $list $index }}
{{- if has .name $taken }}
{{- $violations = append $violations (list $path (print $path ": found " .name "; allowed: each name once, and none that the chart's own containers use; rename the container")) }}
{{- end }}
{{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "midships-console.rule.requests-are-within-limits.console" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: at most the limit of the same resource; lower the request or raise the limit" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "midships-console.rule.labels-are-not-owned.commonLabels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "midships-console.rule.labels-are-not-owned.console.pod.labels" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys other than app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, helm.sh/* and midships/*; remove the label; the chart sets it" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "midships-console.rule.annotations-are-not-hooks.commonAnnotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "midships-console.rule.annotations-are-not-hooks.console.pod.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "midships-console.rule.annotations-are-not-hooks.ingress.annotations" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: keys that do not begin with helm.sh/ or argocd.argoproj.io/hook; remove the annotation; Helm and Argo CD reserve it for hooks and resource lifecycle" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "midships-console.rule.names-fit" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: a full name of at most 63 characters; choose a shorter release name; the suffix -midships-console is omitted if the name already contains midships-console" }}
{{- if or $.Values.nameOverride $.Values.fullnameOverride }}
{{- $parts = dict "_0" (ternary "nameOverride" "fullnameOverride" (empty $.Values.fullnameOverride)) "_1" $parts._1 }}
{{- $advice = print "; allowed: " "a full name of at most 63 characters" "; choose a shorter name" }}
{{- end }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "midships-console.rule.text-is-printable" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: text without control characters or Unicode line separators; remove the character; it is usually invisible, so retype the value" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "midships-console.rule.cluster-names-are-distinct" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: each name once, including fleet.name; rename the entry; the console's own cluster needs no entry" }}
{{- $violations = append $violations (list $parts._0 (print $parts._0 ": found " $parts._1 $advice)) }}
{{- end }}
{{- end }}
{{- range $line := splitList "\n" (include "midships-console.rule.clusters-have-their-own-prometheus" .) }}
{{- with trim $line }}
{{- $parts := splitn "|" 2 . }}
{{- $advice := "; allowed: another URL or token for each cluster, because queries select by namespace and would mix the clusters' data; use the cluster's own Prometheus, or a proxy or tenant that returns only its series" }}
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
