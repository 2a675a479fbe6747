{{- include "rocketmq.prepare" . -}}
{{/* The hook Jobs that run operations before and after an upgrade, with exactly the rights that they need. */}}
{{- $name := include "rocketmq.fullName" . }}
{{- if and .Values.brokers.enabled (or .midships.hasOlderHook (has .midships.hookVersion (list "0.3" "0.4" "0.5"))) }}
{{- if or .Values.accessControl.users (and .Values.controllers.enabled (not (include "rocketmq.numbersBrokers" .))) }}
{{- fail (print
      "hook.image.tag: the hook image is too old for brokers.naming and accessControl.users. Upgrade with "
      "--reset-then-reuse-values instead of --reuse-values, and remove hook.image.tag if you set it.") }}
{{- end }}
{{- end }}
{{- $pods := dict }}
{{- $templates := dict }}
{{- if eq .Values.nameServers.source "Own" }}
{{- $_ := set $pods "nameServer" (include "rocketmq.nameServerTemplate" .) }}
{{- $_ := set $templates "nameServer" (sha256sum $pods.nameServer) }}
{{- end }}
{{- if .Values.brokers.enabled }}
{{- $_ := set $pods "broker" (include "rocketmq.brokerTemplate" (merge (dict "group" 0 "number" 0) .)) }}
{{- $_ := set $templates "broker" (sha256sum $pods.broker) }}
{{- end }}
{{- if and .Values.brokers.enabled .Values.controllers.enabled }}
{{- $_ := set $pods "controller" (include "rocketmq.controllerTemplate" .) }}
{{- end }}
{{- define "rocketmq.afterJob" -}}
spec:
  {{- include "rocketmq.hookJob" (merge (dict "account" (print (include "rocketmq.fullName" .) "-after") "args"
          "run, --phase, after, --desired, /etc/midships/desired.json" "hasPrivateKey" true "hasToken" true "phase" "after") $) |
      nindent 2 }}
{{- end }}
{{- if not $.midships.uniqueObjects }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-before") "isTemporary" true "weight" true) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-before") "isTemporary" true "weight" 2) $) | nindent 2 }}
rules: []
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-before") "isTemporary" true "weight" 3) $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-before
subjects: []
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq.hookMetadata" (merge (dict "events" "post-delete" "hookName" (print $name "-before") "isTemporary" true "weight" 4) $) | nindent 2 }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "weight" true) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "weight" 2) $) | nindent 2 }}
rules:
  {{- include "rocketmq.hookRules" (merge (dict "phase" "before" "name" $name) $) | nindent 2 }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-brokers"]
    verbs: [get]
  {{- if $.Values.brokers.enabled }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
    verbs: [get]
  {{- end }}
  {{- if and $.Values.brokers.enabled (or $.Values.controllers.enabled (int $.Values.brokers.replicasPerGroup)
        (not $.midships.isLive) (lookup "apps/v1" "StatefulSet" $.Release.Namespace (print $name "-broker-0-replica-1"))) }}
  # To copy files between the brokers of a group, and to compare them before one is deleted. WebSocket requests need both verbs.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
    verbs: [get, create]
  {{- end }}
  {{- include "rocketmq.evictionRules" (merge (dict "name" $name) $) }}
  # Volume expansion patches PVCs and recreates StatefulSets. Only PVCs that were never bound are deleted.
  {{- if $.Values.brokers.enabled }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "prefix" "data-" "suffix" "-0" "name" $name) $) }}
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "name" $name) $) }}
    verbs: [delete]
  {{- end }}
  {{- if $.Values.controllers.enabled }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq.podNames" (merge (dict "count" 7 "stem" (print "data-" $name "-controller")) $) }}
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["{{ $name }}-controller"]
    verbs: [delete]
  {{- end }}
  {{- if eq .Values.nameServers.source "Own" }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq.podNames" (merge (dict "count" 9 "stem" (print "data-" $name "-name-server")) $) }}
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["{{ $name }}-name-server"]
    verbs: [delete]
  {{- end }}
  {{- include "rocketmq.pinningRules" (merge (dict "name" $name) $) }}
  # A broker can be drained only through its Service.
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  - apiGroups: [""]
    resources: [services]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" true "name" $name) $) }}
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" false "name" $name) $) }}
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- $replaces := false }}
  {{- $labels := false }}
  {{- if and $.Values.brokers.enabled (eq $.Values.brokers.storage.mode "StorageClass") }}
  {{- $replaces = or $replaces $.Values.brokers.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.brokers.storage.labels $.Values.brokers.storage.annotations }}
  {{- end }}
  {{- if and (eq $.Values.nameServers.source "Own") (eq $.Values.nameServers.storage.mode "StorageClass") }}
  {{- $replaces = or $replaces $.Values.nameServers.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.nameServers.storage.labels $.Values.nameServers.storage.annotations }}
  {{- end }}
  {{- if and $.Values.brokers.enabled $.Values.controllers.enabled (eq $.Values.controllers.storage.mode "StorageClass") }}
  {{- $replaces = or $replaces $.Values.controllers.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.controllers.storage.labels $.Values.controllers.storage.annotations }}
  {{- end }}
  {{- if and (or $replaces $labels) (or $.midships.hasOlderHook (has $.midships.hookVersion (list "0.3" "0.4"))) }}
  {{- fail (print
        "storage: the hook image is too old for replaceVolumes, labels and annotations. Upgrade with --reset-then-reuse-values "
        "instead of --reuse-values, and remove hook.image.tag if you set it.") }}
  {{- end }}
  {{- if and $replaces $.Values.checkReplacements }}
  # To find out whether the new StorageClass exists.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [create, patch, delete]
  {{- end }}
  {{- if $replaces }}
  # To measure whether the data fits in the new volume.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
      {{- include "rocketmq.podNames" (merge (dict "count" 9 "stem" (print $name "-name-server")) $) }}
      {{- include "rocketmq.podNames" (merge (dict "count" 7 "stem" (print $name "-controller")) $) }}
    verbs: [get, create]
  {{- end }}

  {{- $isOffline := not $.midships.isLive }}
  {{- $disabled := list }}
  {{- $rendering := dict "legacy" $.midships.legacy "keepsPods" (or $isOffline (eq $.Values.brokers.storage.mode "EmptyDir") false | empty | not) }}
  {{- if and $.Values.stopped $.midships.hasOlderHook }}
  {{- fail "stopped: the hook image is too old to stop a release. Upgrade with --reset-then-reuse-values instead of --reuse-values, and remove hook.image.tag if you set it." }}
  {{- end }}
  {{- if and $.Values.brokers.enabled $.Values.brokers.discardUnreadMessages $.Values.brokers.discardGroups
      (or $.midships.hasOlderHook (has $.midships.hookVersion (list "0.3" "0.4" "0.5"))) }}
  {{- fail (print
        "brokers.discardGroups: the hook image is too old for it, and would give up other groups too. Upgrade with "
        "--reset-then-reuse-values instead of --reuse-values, and remove hook.image.tag if you set it.") }}
  {{- end }}
  {{- if $rendering.keepsPods }}
  # To label pods as up to date when only the chart has changed, or after a resize.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
      {{- include "rocketmq.podNames" (merge (dict "count" 9 "stem" (print $name "-name-server")) $) }}
    verbs: [patch]
  {{- end }}
  {{- if $.Values.checkReplacements }}
  {{- $_ := set $rendering "pods" (dict) }}
  {{- range $component, $text := $pods }}
  {{- $_ := set $rendering.pods $component (fromYaml $text) }}
  {{- end }}
  # To find out whether new pods can be admitted, scheduled and pulled.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [get, create, patch, delete]
  {{- end }}
  {{- range $.midships.claims }}
  {{- if and $.Values.stopped .metadata.deletionTimestamp }}
  {{- fail (printf "stopped: PVC %s is being deleted, so a stop would lose its data. Run `rebuild` for its pod first." .metadata.name) }}
  {{- end }}
  {{- end }}
  {{- if not $.midships.installed }}
  {{- $_ := set $rendering "hasInstallStore" true }}
  # The journal and the lease under which PVCs are deleted before a first install.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-before-journal", "{{ $name }}-before-operations"]
    verbs: [get, create, patch, update]
  {{- $labels := list }}
  {{- range $pods }}
  {{- $labels = append $labels (fromYaml .).metadata.labels }}
  {{- end }}
  {{- if $isOffline }}
  {{- $_ := set $rendering "podLabels" $labels }}
  {{- $_ := set $rendering "subchart" (ternary "" $.Chart.Name $.Chart.IsRoot) }}
  # To find other systems' Services that would select the new pods.
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  {{- else }}
  {{- range $service := (lookup "v1" "Service" $.Release.Namespace "").items }}
  {{- $selector := $service.spec.selector | default (dict) }}
  {{- $matches := false }}
  {{- range $labels }}
  {{- $matches = or $matches (deepEqual . (mergeOverwrite (deepCopy .) $selector)) }}
  {{- end }}
  {{- if and $selector $matches (ne (dig "metadata" "annotations" "midships/shared" "" $service) "true") }}
  {{- $owners := list }}
  {{- range (lookup "v1" "Pod" $.Release.Namespace "").items }}
  {{- $own := .metadata.labels | default (dict) }}
  {{- if and (deepEqual $own (mergeOverwrite (deepCopy $own) $selector)) (ne (get $own "midships/component") "hook") }}
  {{- $owners = append $owners (get $own "midships/cluster") }}
  {{- end }}
  {{- end }}
  {{- if and (not (has $name $owners)) (or (has "" $owners) (not (or $owners (omit $selector "app.kubernetes.io/name" "app.kubernetes.io/managed-by")))) }}
  {{- fail (printf (print
          "nameLabel: Service %s belongs to another system, but its selector %s matches this release's pods, so its clients would "
          "be split between both. Set nameLabel to midships-rocketmq, remove any matching pod.labels, or use another namespace. "
          "If this is intended, annotate the Service with midships/shared=true.") $service.metadata.name (toJson $selector)) }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- $_ := set $rendering "siblings" (keys (default (dict) $.Release.midshipsNames) | sortAlpha) }}
  {{- if and $.midships.isLive $.midships.uniqueObjects }}
  {{- $_ := set $rendering "ownsHookObjects" true }}
  # To have its own objects deleted with the Job. OpenShift requires `delete` for a new owner.
  {{- range $group, $resources := dict "" "configmaps, serviceaccounts" "rbac.authorization.k8s.io" "roles, rolebindings" }}
  - apiGroups: [{{ quote $group }}]
    resources: [{{ $resources }}]
    resourceNames: ["{{ $name }}-before"]
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- end }}
  {{- end }}
  {{- with concat $disabled (and $.midships.initsPassword (list (print $name "-init-password")) | default (list)) }}
  {{- $_ := set $rendering "disabledJobs" . }}
  {{- end }}
  # To keep an apply without hooks from deleting a StatefulSet that has not been drained.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" true "name" $name) $) }}
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" false "name" $name) $) }}
      {{- if ne $.Values.nameServers.source "Own" }}
      - {{ $name }}-name-server
      {{- end }}
      - {{ $name }}-controller
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- if $.midships.isLive }}
  {{- $_ := set $rendering "owners" (list (print $name "-broker") (print $name "-brokers")) }}
  - apiGroups: [""]
    resources: [services]
    resourceNames: ["{{ $name }}-broker"]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-brokers"]
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "weight" 3) $) | nindent 2 }}
{{ include "rocketmq.bindOwnRole" (merge (dict "role" (print $name "-before")) $) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "weight" 4) $) | nindent 2 }}
{{- if $.Values.connectionSecret.enabled }}
{{- $_ := set $rendering "connection" (include "rocketmq.connection" $ | fromYaml) }}
{{- end }}
{{ include "rocketmq.hookInput" (merge (dict "digests" $templates "rendering" $rendering "name" $name) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rocketmq.hookMetadata" (merge (dict "events" $.midships.beforeEvents "hookName" (print $name "-before") "isJob" true "isTemporary" true "weight" 5) $) | nindent 2 }}
spec:
  {{- include "rocketmq.hookJob" (merge (dict "account" (print (include "rocketmq.fullName" .) "-before") "args"
          "run, --phase, before, --desired, /etc/midships/desired.json" "hasPrivateKey" true "hasToken" true "phase" "before") $)
      | nindent 2 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "rocketmq.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
rules:
  {{- include "rocketmq.hookRules" (merge (dict "phase" "after" "name" $name) $) | nindent 2 }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-brokers"]
    verbs: [get]
  {{- if $.Values.brokers.enabled }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
    verbs: [get]
  {{- end }}
  {{- if and $.Values.brokers.enabled (or $.Values.controllers.enabled (int $.Values.brokers.replicasPerGroup)) }}
  # To copy files between the brokers of a group, and to compare them before one is deleted. WebSocket requests need both verbs.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames:
      {{- range $group := until (int $.Values.brokers.groups) }}
      {{- range $number := until (add (int $.Values.brokers.replicasPerGroup) 1 | int) }}
      - {{ $name }}-broker-{{ $group }}-{{ include "rocketmq.brokerRole" (dict "root" $ "number" $number) }}-0
      {{- end }}
      {{- end }}
    verbs: [get, create]
  {{- end }}
  {{- include "rocketmq.evictionRules" (merge (dict "name" $name) $) }}
  {{- if $.Values.brokers.enabled }}
  # Helm does not delete a StatefulSet that only a failed revision created.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "name" $name) $) }}
    verbs: [delete]
  {{- end }}
  {{- if and $.Values.tls.secretName ($.Values.selfHealing).enabled ($.Values.selfHealing).restarts }}
  # To restart the servers that do not reload a renewed certificate.
  {{- if $.Values.controllers.enabled }}
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["{{ $name }}-controller"]
    verbs: [patch]
  {{- end }}
  {{- if $.Values.proxy.enabled }}
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: ["{{ $name }}-proxy"]
    verbs: [patch]
  {{- end }}
  {{- end }}
  {{- if and ($.Values.selfHealing).enabled ($.Values.selfHealing).rebuildAfterNodeLoss }}
  # To replace the volumes on a node that is gone, and to expand the new ones to the size of the old.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "prefix" "data-" "suffix" "-0" "name" $name) $) }}
      {{- include "rocketmq.podNames" (merge (dict "count" 9 "stem" (print "data-" $name "-name-server")) $) }}
      {{- include "rocketmq.podNames" (merge (dict "count" 7 "stem" (print "data-" $name "-controller")) $) }}
    verbs: [delete, patch]
  {{- if $.Values.checkReplacements }}
  # To check with a dry run that a new PVC would be admitted.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [create, patch]
  {{- end }}
  {{- end }}
  {{- if and (eq $.Values.nameServers.source "Own") (eq $.Values.nameServers.storage.mode "StorageClass") (eq $.Values.nameServers.storage.onScaleIn "Delete") }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq.podNames" (merge (dict "count" 9 "stem" (print "data-" $name "-name-server")) $) }}
    verbs: [delete]
  {{- end }}
  {{- if and $.Values.controllers.enabled (eq $.Values.controllers.storage.mode "StorageClass") (eq $.Values.controllers.storage.onScaleIn "Delete") }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq.podNames" (merge (dict "count" 7 "stem" (print "data-" $name "-controller")) $) }}
    verbs: [delete]
  {{- end }}
  {{- include "rocketmq.pinningRules" (merge (dict "name" $name) $) }}
  # A broker can be drained only through its Service.
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  - apiGroups: [""]
    resources: [services]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" true "name" $name) $) }}
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" false "name" $name) $) }}
    verbs: [patch, delete]
  {{- $replaces := false }}
  {{- $labels := false }}
  {{- if and $.Values.brokers.enabled (eq $.Values.brokers.storage.mode "StorageClass") }}
  {{- $replaces = or $replaces $.Values.brokers.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.brokers.storage.labels $.Values.brokers.storage.annotations }}
  {{- end }}
  {{- if and (eq $.Values.nameServers.source "Own") (eq $.Values.nameServers.storage.mode "StorageClass") }}
  {{- $replaces = or $replaces $.Values.nameServers.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.nameServers.storage.labels $.Values.nameServers.storage.annotations }}
  {{- end }}
  {{- if and $.Values.brokers.enabled $.Values.controllers.enabled (eq $.Values.controllers.storage.mode "StorageClass") }}
  {{- $replaces = or $replaces $.Values.controllers.storage.replaceVolumes }}
  {{- $labels = or $labels $.Values.controllers.storage.labels $.Values.controllers.storage.annotations }}
  {{- end }}
  {{- with compact (list (and $labels "patch") (and $replaces "delete")) }}
  # To set the labels and annotations of PVCs, and to replace them.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "prefix" "data-" "suffix" "-0" "name" $name) $) }}
      {{- include "rocketmq.podNames" (merge (dict "count" 9 "stem" (print "data-" $name "-name-server")) $) }}
      {{- include "rocketmq.podNames" (merge (dict "count" 7 "stem" (print "data-" $name "-controller")) $) }}
    verbs: {{ toJson . }}
  {{- end }}
  {{- if and $replaces $.Values.checkReplacements }}
  # To check with a dry run that a new PVC would be admitted.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [create, patch]
  {{- end }}
  {{- if $replaces }}
  # To measure whether the data fits in the new volume.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
      {{- include "rocketmq.podNames" (merge (dict "count" 9 "stem" (print $name "-name-server")) $) }}
      {{- include "rocketmq.podNames" (merge (dict "count" 7 "stem" (print $name "-controller")) $) }}
    verbs: [get, create]
  {{- end }}

  {{- $isOffline := not $.midships.isLive }}
  {{- $disabled := list }}
  {{- $rendering := dict "legacy" $.midships.legacy "keepsPods" (or $isOffline (eq $.Values.brokers.storage.mode "EmptyDir")
        $.Values.tls.secretName (eq (toString $.Values.outside.advertise) "LoadBalancer") | empty | not) }}
  {{- if and $.Values.stopped $.midships.hasOlderHook }}
  {{- fail "stopped: the hook image is too old to stop a release. Upgrade with --reset-then-reuse-values instead of --reuse-values, and remove hook.image.tag if you set it." }}
  {{- end }}
  {{- if $rendering.keepsPods }}
  # To label pods as up to date when only the chart has changed, or after a resize.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "suffix" "-0" "name" $name) $) }}
      {{- include "rocketmq.podNames" (merge (dict "count" 9 "stem" (print $name "-name-server")) $) }}
    verbs: [patch]
  {{- end }}
  {{- if and $.Values.checkReplacements (or $isOffline $.Values.serviceAccount.name (contains " envFrom:" (toJson $pods))) }}
  {{- $_ := set $rendering "pods" (dict) }}
  # To find out whether new pods can be admitted, scheduled and pulled.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [get, create, patch, delete]
  {{- else if $.Values.checkReplacements }}
  # To check with a dry run that a server's replacement would be admitted.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [create, patch]
  {{- end }}
  {{- if not (and $.Values.backup.enabled $.Values.backup.beforeUpgrade) }}{{ $disabled = append $disabled (print $name "-pre-backup") }}{{ end }}
  {{- if not $.Values.restore.enabled }}{{ $disabled = append $disabled (print $name "-restore") }}{{ end }}
  {{- with $disabled }}
  # Helm keeps the failed Job of a hook that has been turned off.
  - apiGroups: [batch]
    resources: [jobs]
    resourceNames: {{ toJson . }}
    verbs: [get, delete]
  {{- end }}
  {{- if and $.midships.isLive $.Release.IsInstall }}
  {{- $_ := set $rendering "ownsHookObjects" true }}
  # To have this Job deleted if Helm undoes the install.
  - apiGroups: [batch]
    resources: [jobs]
    resourceNames: ["{{ $name }}-after"]
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- end }}
  {{- if $.Values.alerts.enabled }}
  {{- $_ := set $rendering "recordsSuccess" true }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-synced"]
    verbs: [patch]
  {{- end }}
  {{- with concat $disabled (and $.midships.initsPassword (list (print $name "-init-password")) | default (list)) }}
  {{- $_ := set $rendering "disabledJobs" . }}
  {{- end }}
  # To keep an apply without hooks from deleting a StatefulSet that has not been drained.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- include "rocketmq.brokerNames" (merge (dict "isElected" (include "rocketmq.numbersBrokers" $) "name" $name) $) }}
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- if $.midships.isLive }}
  {{- $_ := set $rendering "owners" (list (print $name "-broker") (print $name "-brokers")) }}
  - apiGroups: [""]
    resources: [services]
    resourceNames: ["{{ $name }}-broker"]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-brokers"]
    verbs: [get]
  {{- end }}
  {{- if $.midships.mayHaveOlderHook }}
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames: ["{{ $name }}-after"]
    verbs: [get]
  {{- end }}
  {{- if or $.Values.proxy.enabled $.Values.console.enabled }}
  {{- $_ := set $rendering "hasDeployments" true }}
  # The Job succeeds only when these are ready too.
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [list]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
{{ include "rocketmq.bindOwnRole" (merge (dict "role" (print $name "-after")) $) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "rocketmq.metadata" (merge (dict "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
{{- if $.Values.connectionSecret.enabled }}
{{- $_ := set $rendering "connection" (include "rocketmq.connection" $ | fromYaml) }}
{{- end }}
{{ include "rocketmq.hookInput" (merge (dict "digests" $templates "rendering" $rendering "name" $name) $) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "rocketmq.hookMetadata" (merge (dict "events" "post-install,post-upgrade,post-rollback" "hookName"
          (print $name "-after") "isInSyncWave" true "isJob" true "isTemporary" true "weight" 5) $) | nindent 2 }}
{{ include "rocketmq.afterJob" . }}
{{- if and ($.Values.selfHealing).enabled ($.Values.selfHealing).rebuildAfterNodeLoss }}
{{- if regexMatch `^v?0\.[123]\.` (toString $.Values.hook.image.tag) }}
{{- fail "selfHealing.rebuildAfterNodeLoss: the hook image is too old for it. Upgrade with --reset-then-reuse-values instead of --reuse-values, and remove hook.image.tag if you set it." }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "rocketmq.metadata" (merge (dict "component" "hook" "isClusterScoped" true "name" (print $name "-nodes." $.Release.Namespace)) $) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "rocketmq.metadata" (merge (dict "component" "hook" "isClusterScoped" true "name" (print $name "-nodes." $.Release.Namespace)) $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-nodes.{{ $.Release.Namespace }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-after
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "rocketmq.metadata" (merge (dict "annotations" (list
            `kubernetes.io/description: "Reconciles the release with its values; scheduled runs only repair it"`
            `argocd.argoproj.io/ignore-healthcheck: "true"`) "component" "hook" "name" (print $name "-after")) $) | nindent 2 }}
spec:
  {{- $healing := $.Values.selfHealing | default (dict) }}
  {{- if $healing.enabled }}
  suspend: {{ $.Values.stopped }}
  schedule: {{ $healing.schedule | default "*/5 * * * *" | quote }}
  startingDeadlineSeconds: 300
  {{- else }}
  suspend: true
  schedule: "0 0 1 1 *"
  {{- end }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    metadata:
      labels:
        {{- include "rocketmq.labels" $ | nindent 8 }}
        midships/component: hook
    {{- include "rocketmq.afterJob" $ | nindent 4 }}
