{{/* Decisions that depend on the cluster, the installed release and the other charts of an umbrella release. */}}

{{/* Resolves each `platform` field to a boolean in .midships. */}}
{{- define "nfs-storage@0.8.0.detectPlatform" -}}
{{- $name := include "nfs-storage@0.8.0.fullName" . }}
{{- $installed := or (lookup "v1" "ConfigMap" .Release.Namespace (print $name "-after")) (lookup "v1" "ConfigMap" .Release.Namespace (print $name "-desired")) (dict) }}
{{- /* With a cluster, a list is never empty, even if it has no items. */}}
{{- $all := dict }}
{{- if not $installed }}
  {{- $all = lookup "v1" "ConfigMap" .Release.Namespace "" | default (dict) }}
{{- end }}
{{- $isLive := not (empty (or $installed $all)) }}
{{- $isLegacy := false }}
{{- with $installed.data }}
  {{- /* Up to 0.7 this is in manifest.json. A release of 0.1 has neither. */}}
  {{- $isLegacy = get . "manifest.json" | default (get . "rendering.json") | default "{}" | fromJson | dig "legacyDefaults" true }}
{{- end }}
{{- $isLegacy = eq .Values.platform.legacyDefaults "Enabled" (ternary "Auto" "" $isLegacy) }}
{{- $apis := .Capabilities.APIVersions }}
{{- $hasFlux := or ($apis.Has "helm.toolkit.fluxcd.io/v2") ($apis.Has "helm.toolkit.fluxcd.io/v2beta2") ($apis.Has "helm.toolkit.fluxcd.io/v2beta1") }}
{{- $hasMesh := or ($apis.Has "networking.istio.io/v1") ($apis.Has "networking.istio.io/v1beta1") ($apis.Has "linkerd.io/v1alpha2") }}
{{- $assignsIds := and ($apis.Has "security.openshift.io/v1") (not $isLegacy) }}
{{- $_ := set .midships "installed" $installed }}
{{- $_ := set .midships "applied" (dig "data" "desired.json" "{}" $installed | fromJson | dig "values" (dict)) }}
{{- $_ := set .midships "configMaps" (default (list) $all.items) }}
{{- $_ := set .midships "isLive" $isLive }}
{{- $_ := set .midships "hasFlux" $hasFlux }}
{{- $_ := set .midships "isGitOps" (or $hasFlux (not $isLive)) }}
{{- $_ := set .midships "legacyDefaults" $isLegacy }}
{{- $_ := set .midships "openShift" (eq .Values.platform.openShift "Enabled" (ternary "Auto" "" $assignsIds)) }}
{{- $_ := set .midships "serviceMesh" (eq .Values.platform.serviceMesh "Enabled" (ternary "Auto" "" $hasMesh)) }}
{{- /* helmfile renders every release as an install, with a cluster, before it runs kustomize. */}}
{{- $_ := set .midships "uniqueObjects" (eq .Values.platform.uniqueObjects "Enabled" (ternary "Auto" "" (or .midships.isGitOps .Release.IsInstall))) }}
{{- /* Whether extra manifests, a parent chart or a GitOps application may create Secrets in the same apply. */}}
{{- $_ := set .midships "createsSecrets" (or (not (empty .Values.extraManifests)) (contains "/charts/" .Template.BasePath) (not $isLive)) }}
{{- end }}

{{/* The default image of an unpublished chart is a Docker Hub name that this project does not own, so it is never pulled. A registry can be
     a proxy for Docker Hub. */}}
{{- define "nfs-storage@0.8.0.guardPlaceholder" -}}
{{- end }}

{{/* Records this chart's name prefix in .Release, the only state that all subcharts share, and fails if it is taken. */}}
{{- define "nfs-storage@0.8.0.registerName" -}}
{{- $name := include "nfs-storage@0.8.0.fullName" . }}
{{- $taken := default (dict) .Release.midshipsNames }}
{{- with get $taken $name }}
{{- fail (printf (print
        "nameOverride: the subcharts %s and %s would both name their objects %s. Set nameOverride or fullnameOverride for one "
        "of them, for example %s.nameOverride=%s. In an existing release, the subchart that keeps its name keeps the data.")
      $.Chart.Name . $name . (kebabcase .)) }}
{{- end }}
{{- $_ := set .Release "midshipsNames" (set $taken $name .Chart.Name) }}
{{- end }}

{{/* A new name prefix or another chart would make Helm delete the servers and start empty ones. */}}
{{- define "nfs-storage@0.8.0.refuseRename" -}}
{{- $own := include "nfs-storage@0.8.0.fullName" . }}
{{- $empty := "because Helm would delete the existing objects and start empty ones" }}
{{- $uninstall := "To start empty, uninstall the release or remove the subchart first." }}
{{- $migrate := print "Install this chart under another release name. " $uninstall }}
{{- range ternary (append .midships.configMaps .midships.installed) (list) .Release.IsUpgrade }}
{{- $old := dig "data" "desired.json" "{}" . | fromJson }}
{{- $name := get $old "fullName" | toString }}
{{- if and $name (has .metadata.name (list (print $name "-after") (print $name "-desired"))) (eq (toString $old.release) $.Release.Name) }}
  {{- $isRemoved := not (hasKey (default (dict) $.Release.midshipsNames) $name) }}
  {{- if eq (toString $old.chart) "nfs-storage" }}
    {{- if and $isRemoved (ne $name $own) }}
    {{- fail (printf "nameOverride, fullnameOverride: cannot rename %s to %s, %s. Restore the previous value or set fullnameOverride to %s. %s"
          $name $own $empty $name $uninstall) }}
    {{- end }}
  {{- else if has $old.chart (list "rabbitmq" "redis" "redis-cluster" "redis-sentinel" "rocketmq") }}
    {{- /* The subcharts of the first release have neither key, and do not register their names. */}}
    {{- if or (eq $name $own) (and $isRemoved (or $.Chart.IsRoot (pick .data "rendering.json" "manifest.json"))) }}
    {{- fail (printf "chart: cannot change %s from the chart %s to nfs-storage, %s. %s" $name $old.chart $empty $migrate) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Replaces keys of the first mapping in a list with those of the others. A null removes the key. */}}
{{- define "nfs-storage@0.8.0.override" -}}
{{- range rest . }}
{{- range $key, $value := . }}
{{- $_ := set (first $) $key $value }}
{{- if kindIs "invalid" $value }}{{ $_ := unset (first $) $key }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The annotations of a hook pod. Karpenter must not evict it. An injected proxy must be a native sidecar, or it never completes. */}}
{{- define "nfs-storage@0.8.0.jobAnnotations" -}}
{{- $annotations := dict }}
{{- if .root.midships.serviceMesh }}
{{- $annotations = dict "sidecar.istio.io/nativeSidecar" "true" "config.alpha.linkerd.io/proxy-enable-native-sidecar" "true"
    "config.beta.linkerd.io/proxy-enable-native-sidecar" "true" }}
{{- end }}
{{- mergeOverwrite (dict "karpenter.sh/do-not-disrupt" "true") $annotations .annotations | toYaml }}
{{- end }}

{{- define "nfs-storage@0.8.0.serviceAccountAnnotations" -}}
{{- mergeOverwrite (dict) .Values.commonAnnotations .Values.serviceAccount.annotations | toJson }}
{{- end }}

{{/* The common annotations, with the sync option that keeps Argo CD from pruning an object. */}}
{{- define "nfs-storage@0.8.0.protectedAnnotations" -}}
{{- $key := "argocd.argoproj.io/sync-options" }}
{{- $options := append (get .Values.commonAnnotations $key | splitList "," | compact) "Prune=false" | uniq | join "," }}
{{- merge (dict $key $options) .Values.commonAnnotations | toJson }}
{{- end }}
