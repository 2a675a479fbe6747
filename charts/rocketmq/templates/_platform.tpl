{{/* Decisions that depend on the cluster, the installed release and the other charts of an umbrella release. */}}

{{/* Resolves each `platform` field to a boolean in .midships. */}}
{{- define "rocketmq@0.8.0.detectPlatform" -}}
{{- $name := include "rocketmq@0.8.0.fullName" . }}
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
{{- $assignsIds = and $assignsIds (not (and (eq (toString .Values.nameServers.source) "Own") (eq (toString .Values.nameServers.storage.mode) "HostPath"))) }}
{{- $assignsIds = and $assignsIds (not (and (eq (toString .Values.brokers.enabled) "true") (eq (toString .Values.brokers.storage.mode) "HostPath"))) }}
{{- $assignsIds = and $assignsIds (not (and (eq (toString .Values.controllers.enabled) "true") (eq (toString .Values.controllers.storage.mode) "HostPath"))) }}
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
{{- $_ := set .midships "createsSecrets" (or .Values.serviceAccount.create (not (empty .Values.extraManifests)) (contains "/charts/" .Template.BasePath) (not $isLive)) }}
{{- end }}

{{/* Raises each PVC's size to minimumVolumeSize. The rules and the hook see only the result. */}}
{{- define "rocketmq@0.8.0.raiseVolumeSizes" -}}
{{- range $section := omit .Values "global" }}
{{- $storage := and (kindIs "map" $section) (get $section "storage") }}
{{- if and (kindIs "map" $storage) (eq (toString $storage.mode) "StorageClass") }}
{{- if lt (include "rocketmq@0.8.0.quantity" $storage.size | float64) (include "rocketmq@0.8.0.quantity" $.Values.minimumVolumeSize | float64) }}
{{- $_ := set $storage "size" $.Values.minimumVolumeSize }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Tells Cluster Autoscaler which emptyDir volumes hold no data. */}}
{{- define "rocketmq@0.8.0.allowScaleDown" -}}
{{- $key := "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" }}
{{- if eq .Values.clusterAutoscaler "Enabled" "Auto" }}
{{- $sections := pick .Values "server" "sentinels" "haproxy" "brokers" "nameServers" "controllers" "proxy" "console" }}
{{- range $section := $sections }}
{{- $_ := set $section.pod "annotations" (merge (dict) $section.pod.annotations (dict $key "home,logs,program,run,scripts,temporary,tmp")) }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Decides which Jobs an install runs, because each costs seconds. The post-install Job always runs. Sets these in .midships:
  claims           the release's PVCs, if the install or a stop has to check them
  beforeEvents     the hook events of the pre-upgrade Job, with pre-install only if it has something to do then
*/}}
{{- define "rocketmq@0.8.0.planFirstInstall" -}}
{{- $name := include "rocketmq@0.8.0.fullName" . }}
{{- $claims := list }}
{{- if and .midships.isLive (or .Values.stopped (not .midships.installed)) }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
{{- if eq (dig "metadata" "labels" "midships/cluster" "" .) $name }}{{ $claims = append $claims . }}{{ end }}
{{- end }}
{{- end }}
{{- $_ := set .midships "claims" $claims }}
{{- /* Whether the pre-install Job has to create the connection Secret, or delete the PVCs that an undone install never bound. That Job
       cannot start if only the apply creates its pull Secret. */}}
{{- $prepares := .Values.connectionSecret.enabled }}
{{- if and .midships.isLive (not .midships.installed) }}
{{- range $claims }}
{{- $prepares = or $prepares (not .spec.volumeName) }}
{{- end }}
{{- range .Values.imagePullSecrets }}
{{- $prepares = and $prepares (or (not $.midships.createsSecrets) (lookup "v1" "Secret" $.Release.Namespace .)) }}
{{- end }}
{{- end }}
{{- /* Whether the pre-install Job has something of the user's to check, such as a Secret. */}}
{{- $checks := or (without (compact (list .Values.accessControl.secretName)) (first (append .midships.generatedKeys "")))
    (and .Values.brokers.enabled (or .Values.topics .Values.consumerGroups (ne .Values.nameServers.source "Own"))) }}
{{- /* A pull Secret from a parent chart does not exist yet. */}}
{{- $checks = and $checks (or .Chart.IsRoot (not .Values.imagePullSecrets)) }}
{{- $_ := set .midships "beforeEvents" (print (ternary "" "pre-install," (not (or $prepares $checks))) "pre-upgrade,pre-rollback") }}
{{- end }}

{{/* The default image of an unpublished chart is a Docker Hub name that this project does not own, so it is never pulled. A registry can be
     a proxy for Docker Hub. */}}
{{- define "rocketmq@0.8.0.guardPlaceholder" -}}
{{- $image := .Values.hook.image }}
{{- $reference := include "rocketmq@0.8.0.image" (dict "root" . "image" $image) }}
{{- $isOnHub := regexMatch `^(([a-z0-9-]+\.)?docker\.io/)?midships/hook:[^@]+$` $reference }}
{{- if and (or $isOnHub (and (eq $image.repository "midships/hook") (not (contains "@" $reference)))) (ne $image.pullPolicy "Never") }}
  {{- $_ := set $image "pullPolicy" "Never" }}
  {{- $message := printf (print
        "hook.image: %s is a placeholder and is never pulled. Use `midships install`, or run `midships publish` with "
        "--with-images or --hook-image and install the published chart (docs/platform/publishing.md), or set "
        "hook.image.repository to your own copy, with its registry. If the image is preloaded on every node, set "
        "hook.image.pullPolicy to Never.") $reference }}
  {{- $isInUse := and (eq (dig "hook" "image" "repository" "" .midships.applied) $image.repository) (eq (get .midships.applied "imageRegistry") .Values.imageRegistry) }}
  {{- if and .midships.isLive (not (and $isInUse $isOnHub)) }}
    {{- $_ := set .midships "refusal" $message }}
  {{- end }}
  {{- $_ := set .midships "warnings" (append .midships.warnings $message) }}
{{- end }}
{{- end }}

{{/* Records this chart's name prefix in .Release, the only state that all subcharts share, and fails if it is taken. */}}
{{- define "rocketmq@0.8.0.registerName" -}}
{{- $name := include "rocketmq@0.8.0.fullName" . }}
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
{{- define "rocketmq@0.8.0.refuseRename" -}}
{{- $own := include "rocketmq@0.8.0.fullName" . }}
{{- $empty := "because Helm would delete the existing objects and start empty ones" }}
{{- $uninstall := "To start empty, uninstall the release or remove the subchart first." }}
{{- $migrate := print "Install this chart under another release name, and migrate the data to it (docs/rocketmq/migrate.md). " $uninstall }}
{{- range ternary (append .midships.configMaps .midships.installed) (list) .Release.IsUpgrade }}
{{- $old := dig "data" "desired.json" "{}" . | fromJson }}
{{- $name := get $old "fullName" | toString }}
{{- if and $name (has .metadata.name (list (print $name "-after") (print $name "-desired"))) (eq (toString $old.release) $.Release.Name) }}
  {{- $isRemoved := not (hasKey (default (dict) $.Release.midshipsNames) $name) }}
  {{- if eq (toString $old.chart) "rocketmq" }}
    {{- if and $isRemoved (ne $name $own) }}
    {{- fail (printf "nameOverride, fullnameOverride: cannot rename %s to %s, %s. Restore the previous value or set fullnameOverride to %s. %s"
          $name $own $empty $name $uninstall) }}
    {{- end }}
  {{- else if has $old.chart (list "rabbitmq" "redis" "redis-cluster" "redis-sentinel" "rocketmq") }}
    {{- /* The subcharts of the first release have neither key, and do not register their names. */}}
    {{- if or (eq $name $own) (and $isRemoved (or $.Chart.IsRoot (pick .data "rendering.json" "manifest.json"))) }}
    {{- fail (printf "chart: cannot change %s from the chart %s to rocketmq, %s. %s" $name $old.chart $empty $migrate) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
{{- /* A subchart cannot see its siblings. It may replace a chart of the same name or product. */}}
{{- if and .Release.IsUpgrade (not .midships.installed) }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
  {{- $labels := .metadata.labels | default (dict) }}
  {{- $annotations := .metadata.annotations | default (dict) }}
  {{- $isForeign := not (or (get $labels "midships/cluster") .metadata.ownerReferences .metadata.deletionTimestamp) }}
  {{- $isReplaced := or $.Chart.IsRoot (regexMatch (printf "^(%s-v?[0-9]|rocketmq)" $.Chart.Name) (or (get $labels "helm.sh/chart") (get $labels "chart"))) }}
  {{- if and $isForeign $isReplaced (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name) (ne (get $annotations "midships/shared") "true") }}
  {{- fail (printf "chart: cannot change StatefulSet %s from another chart to rocketmq, %s. %s If the StatefulSet stays in the release, annotate it with midships/shared=true."
        .metadata.name $empty $migrate) }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Replaces keys of the first mapping in a list with those of the others. A null removes the key. */}}
{{- define "rocketmq@0.8.0.override" -}}
{{- range rest . }}
{{- range $key, $value := . }}
{{- $_ := set (first $) $key $value }}
{{- if kindIs "invalid" $value }}{{ $_ := unset (first $) $key }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The annotation that makes Helm print a hook's log. It crashes Flux's helm-controller 1.4 to 1.6, so Auto omits it there. */}}
{{- define "rocketmq@0.8.0.logPolicy" -}}
{{- $logs := .Values.hook.outputLogs | default "Auto" }}
{{- if eq $logs "Always" -}}
helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
{{- else if or (eq $logs "OnFailure") (and (eq $logs "Auto") (not .midships.hasFlux)) -}}
helm.sh/hook-output-log-policy: {{ if .Values.stopped }}hook-succeeded,{{ end }}hook-failed
{{- end }}
{{- end }}

{{/* The annotations of a hook pod. Karpenter must not evict it. An injected proxy must be a native sidecar, or it never completes. */}}
{{- define "rocketmq@0.8.0.jobAnnotations" -}}
{{- $annotations := dict }}
{{- if .root.midships.serviceMesh }}
{{- $annotations = dict "sidecar.istio.io/nativeSidecar" "true" "config.alpha.linkerd.io/proxy-enable-native-sidecar" "true"
    "config.beta.linkerd.io/proxy-enable-native-sidecar" "true" }}
{{- end }}
{{- mergeOverwrite (dict "karpenter.sh/do-not-disrupt" "true") $annotations .annotations | toYaml }}
{{- end }}

{{- define "rocketmq@0.8.0.serviceAccountAnnotations" -}}
{{- mergeOverwrite (dict) .Values.commonAnnotations .Values.serviceAccount.annotations | toJson }}
{{- end }}

{{/* The common annotations, with the sync option that keeps Argo CD from pruning an object. */}}
{{- define "rocketmq@0.8.0.protectedAnnotations" -}}
{{- $key := "argocd.argoproj.io/sync-options" }}
{{- $options := append (get .Values.commonAnnotations $key | splitList "," | compact) "Prune=false" | uniq | join "," }}
{{- merge (dict $key $options) .Values.commonAnnotations | toJson }}
{{- end }}
