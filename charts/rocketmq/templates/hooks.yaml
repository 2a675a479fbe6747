{{- include "rocketmq.prepare" . -}}
{{/* The hook Jobs that run operations before and after an upgrade, with exactly the rights that they need. */}}
{{- $name := include "rocketmq.fullName" . }}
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
{{- $checksInstall := or .Values.accessControl.secretName (and .Values.brokers.enabled (or .Values.topics .Values.consumerGroups (ne .Values.nameServers.source "Own"))) }}
{{- define "rocketmq.afterJob" -}}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: {{ include "rocketmq.deadlineSeconds" . }}
  # Helm deletes a successful Job. A failed one is kept for a day.
  ttlSecondsAfterFinished: 86400
  # Retry only crashes. With this policy, a pod is replaced only after it has terminated.
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes:
          containerName: hook
          operator: In
          values: [10, 11, 12, 13, 64, 70]
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
  template:
    metadata:
      labels:
        {{- include "rocketmq.podLabels" . | nindent 8 }}
        midships/component: hook
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "rocketmq.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
      annotations:
        {{- . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ include "rocketmq.fullName" . }}-after
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 20
      {{- with $.Values.hook.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.hook.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "rocketmq.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "rocketmq.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
      securityContext:
        {{- if ne (toJson $podSecurity) (toJson $podDefaults) }}
        {{- toYaml $podSecurity | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: {{ 65532 }}
        runAsGroup: {{ 65532 }}
        seccompProfile:
          type: RuntimeDefault
        {{- end }}
      containers:
        - name: hook
          image: {{ include "rocketmq.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [run, --phase, after, --desired, /etc/midships/desired.json{{ if $.Values.accessControl.secretName }}, --credentials, /etc/midships-credentials{{ end }}{{ if $.Values.tls.secretName }}, --tls, /etc/midships-tls{{ end }}]
          env:
            - name: MIDSHIPS_IDENTITY
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: MIDSHIPS_JOB
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['job-name']
            - name: MIDSHIPS_LOG
              value: {{ eq ($.Values.hook.outputLogs | default "Auto") "Always" | ternary "full" "brief" }}
            {{- if not $.midships.isLive }}
            - name: MIDSHIPS_RENDERED_OFFLINE
              value: "true"
            {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rocketmq.resources" $.Values.hook.resources | nindent 12 }}
          securityContext:
            {{- if not (deepEqual $containerSecurity $containerDefaults) }}
            {{- toYaml $containerSecurity | nindent 12 }}
            {{- else }}
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
            {{- end }}
          volumeMounts:
            - name: desired
              mountPath: /etc/midships
              readOnly: true
            {{- if $.Values.accessControl.secretName }}
            - name: credentials
              mountPath: /etc/midships-credentials
              readOnly: true
            {{- end }}
            {{- if $.Values.tls.secretName }}
            - name: certificates
              mountPath: /etc/midships-tls
              readOnly: true
            {{- end }}
            {{- if include "rocketmq.connectionLogin" $ }}
            - name: connection
              mountPath: /etc/midships-connection
              readOnly: true
            {{- end }}
      volumes:
        - name: desired
          configMap:
            name: {{ include "rocketmq.fullName" $ }}-after
      {{- with include "rocketmq.connectionLogin" $ | fromYaml }}
        - name: connection
          secret:
            {{- set . "optional" true | toYaml | nindent 12 }}
      {{- end }}
      {{- with $.Values.accessControl.secretName }}
        # Optional, so that the hook starts and reports a missing Secret.
        - name: credentials
          secret:
            secretName: {{ . | quote }}
            {{- if not $.awaitsPassword }}
            optional: true
            items:
              - key: accessKey
                path: accessKey
              - key: secretKey
                path: secretKey
              {{- if hasPrefix "4." $.Values.brokers.image.tag }}
              - key: plain_acl.yml
                path: plain_acl.yml
              {{- end }}
            {{- end }}
      {{- end }}
      {{- with $.Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
            optional: true
            items:
              - key: ca.crt
                path: ca.crt
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key

      {{- end }}
{{- end }}
{{- if not $.midships.uniqueObjects }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-before
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: post-delete
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-before
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: post-delete
    helm.sh/hook-weight: "2"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
rules: []
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-before
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: post-delete
    helm.sh/hook-weight: "3"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-before
subjects: []
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-before
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: post-delete
    helm.sh/hook-weight: "4"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-before
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if or $.midships.preparesInstall (and $checksInstall (or $.Chart.IsRoot (not $.Values.imagePullSecrets))) }}pre-install,{{ end }}pre-upgrade,pre-rollback
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-before
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if or $.midships.preparesInstall (and $checksInstall (or $.Chart.IsRoot (not $.Values.imagePullSecrets))) }}pre-install,{{ end }}pre-upgrade,pre-rollback
    helm.sh/hook-weight: "2"
    helm.sh/hook-delete-policy: before-hook-creation
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-journal", "{{ $name }}-operations", "{{ $name }}-logs"]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-after"]
    verbs: [get]
  {{- if and (not $.midships.isLive) $.Values.backup.enabled $.Values.backup.beforeUpgrade (eq $.Values.backup.destination.type "PVC") }}
  # The pre-upgrade backup mounts its PVC in a second Job.
  - apiGroups: [batch]
    resources: [jobs]
    resourceNames: ["{{ $name }}-pre-backup", "{{ $name }}-pvc-backup"]
    verbs: [get]
  - apiGroups: [batch]
    resources: [jobs]
    resourceNames: ["{{ $name }}-pvc-backup"]
    verbs: [create, patch]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  {{- end }}
  {{- if $.Values.connectionSecret.enabled }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: ["{{ $name }}-connection"]
    verbs: [get, create, patch{{ if $.midships.openShift }}, delete{{ end }}]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-connection"]
    verbs: [get]
  {{- if $.midships.isLive }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-connection-owner"]
    verbs: [create, patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- end }}
  {{- end }}
  # To yield to the Job of a newer revision.
  - apiGroups: [batch]
    resources: [jobs]
    resourceNames: ["{{ $name }}-before"]
    verbs: [get]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [list]
  {{- if ($.Values.zones).enabled }}
  # EndpointSlices name the zone of each pod.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  {{- end }}
  # Quota, provisioning and mount errors appear only in Events.
  - apiGroups: [""]
    resources: [events]
    verbs: [create, list]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-brokers"]
    verbs: [get]
  {{- if $.Values.brokers.enabled }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}-0
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master-0
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}-0
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}-0
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master-0
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}-0
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [get]
  {{- end }}
  {{- if and $.Values.brokers.enabled (not $.Values.controllers.enabled) (or (int $.Values.brokers.replicasPerGroup) (not $.midships.isLive) (lookup "apps/v1" "StatefulSet" $.Release.Namespace (print $name "-broker-0-replica-1"))) }}
  # To copy a replica's files to a master that has lost its volume, and to compare them before either is deleted. WebSocket requests
  # need both verbs.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}-0
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master-0
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}-0
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [get, create]
  {{- end }}
  {{- if $.Values.controllers.enabled }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- range $number := until 7 }}
      - {{ $name }}-controller-{{ $number }}
      {{- end }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- range $number := until 7 }}
      - {{ $name }}-controller-{{ $number }}
      {{- end }}
    verbs: [get]
  {{- end }}
  {{- if eq .Values.nameServers.source "Own" }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- range $number := until 9 }}
      - {{ $name }}-name-server-{{ $number }}
      {{- end }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- range $number := until 9 }}
      - {{ $name }}-name-server-{{ $number }}
      {{- end }}
    verbs: [get]
  {{- end }}
  # Volume expansion patches PVCs and recreates StatefulSets. Only PVCs that were never bound are deleted.
  {{- if $.Values.brokers.enabled }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - data-{{ $name }}-broker-{{ $group }}-{{ $number }}-0
      {{- end }}
      {{- else }}
      - data-{{ $name }}-broker-{{ $group }}-master-0
      {{- range $number := untilStep 1 5 1 }}
      - data-{{ $name }}-broker-{{ $group }}-replica-{{ $number }}-0
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [delete]
  {{- end }}
  {{- if $.Values.controllers.enabled }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- range $number := until 7 }}
      - data-{{ $name }}-controller-{{ $number }}
      {{- end }}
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
      {{- range $number := until 9 }}
      - data-{{ $name }}-name-server-{{ $number }}
      {{- end }}
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["{{ $name }}-name-server"]
    verbs: [delete]
  {{- end }}
  {{- if and $.Values.brokers.enabled (eq $.Values.brokers.storage.mode "HostPath") }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}-0
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master-0
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}-0
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [patch]
  {{- end }}
  {{- if and $.Values.controllers.enabled (eq $.Values.controllers.storage.mode "HostPath") }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      - {{ $name }}-controller
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range $number := until 7 }}
      - {{ $name }}-controller-{{ $number }}
      {{- end }}
    verbs: [patch]
  {{- end }}
  {{- if and (eq $.Values.nameServers.source "Own") (eq $.Values.nameServers.storage.mode "HostPath") }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      - {{ $name }}-name-server
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range $number := until 9 }}
      - {{ $name }}-name-server-{{ $number }}
      {{- end }}
    verbs: [patch]
  {{- end }}
  # A broker can be drained only through its Service.
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  - apiGroups: [""]
    resources: [services]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if true }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}
      {{- end }}
      {{- end }}
      {{- end }}
      {{- range $group := until 32 }}
      {{- if false }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- $isOffline := not $.midships.isLive }}
  {{- $rendering := dict "legacy" $.midships.legacy "keepsPods" (or $isOffline (eq $.Values.brokers.storage.mode "EmptyDir") false | empty | not) }}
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
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}-0
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master-0
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}-0
      {{- end }}
      {{- end }}
      {{- end }}
      {{- range $number := until 9 }}
      - {{ $name }}-name-server-{{ $number }}
      {{- end }}
    verbs: [patch]
  {{- end }}
  {{- if and $.Values.checkReplacements true }}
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
  {{- if and $.Values.stopped $.midships.isLive }}
  {{- range (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace "").items }}
  {{- if and (eq (dig "metadata" "labels" "midships/cluster" "" .) $name) .metadata.deletionTimestamp }}
  {{- fail (printf "stopped: PVC %s is being deleted, so a stop would lose its data. Run `rebuild` for its pod first." .metadata.name) }}
  {{- end }}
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
  {{- fail (printf "nameLabel: Service %s belongs to another system, but its selector %s matches this release's pods, so its clients would be split between both. Set nameLabel to midships-rocketmq, remove any matching pod.labels, or use another namespace. If this is intended, annotate the Service with midships/shared=true." $service.metadata.name (toJson $selector)) }}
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
  # To keep an apply without hooks from deleting a StatefulSet that has not been drained.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if true }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}
      {{- end }}
      {{- end }}
      {{- end }}
      {{- range $group := until 32 }}
      {{- if false }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}
      {{- end }}
      {{- end }}
      {{- end }}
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
  name: {{ $name }}-before
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if or $.midships.preparesInstall (and $checksInstall (or $.Chart.IsRoot (not $.Values.imagePullSecrets))) }}pre-install,{{ end }}pre-upgrade,pre-rollback
    helm.sh/hook-weight: "3"
    helm.sh/hook-delete-policy: before-hook-creation
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-before
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-before
    namespace: {{ $.Release.Namespace | quote }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-before
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if or $.midships.preparesInstall (and $checksInstall (or $.Chart.IsRoot (not $.Values.imagePullSecrets))) }}pre-install,{{ end }}pre-upgrade,pre-rollback
    helm.sh/hook-weight: "4"
    helm.sh/hook-delete-policy: before-hook-creation
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- if $.Values.connectionSecret.enabled }}
{{- $_ := set $rendering "connection" (include "rocketmq.connection" $ | fromYaml) }}
{{- end }}
data:
  # Lets the hook distinguish a rollback from an upgrade.
  revision: {{ .Release.Revision | quote }}
  {{- $input := merge (dict "gitOps" .midships.isGitOps "createsSecrets" .midships.createsSecrets) ($rendering) }}
  rendering.json: {{ toJson $input | quote }}
  {{- if .midships.mayHaveOlderHook }}
  # Hook images before 0.3.0 read these fields of rendering.json from keys of their own.
  gitops: {{ quote $input.gitOps }}
  creates-secrets: {{ quote $input.createsSecrets }}
  {{- with $input.connection }}
  connection.json: {{ toJson . | quote }}
  {{- end }}
  {{- end }}
  desired.json: {{ dict "format" 1 "chart" "rocketmq" "chartVersion" "0.5.0" "release" .Release.Name "namespace" .Release.Namespace "fullName" $name "templates" $templates "values" .midships.hookValues | toJson | quote }}
  # The changed values that only templates read, by path.
  manifest.json: {{ pick .midships "legacyDefaults" "fastStartup" "probesRegistration" | merge (dict "values" .midships.manifestValues) | toJson | quote }}
  # Defaults set when the chart was published. Tools that export the values omit them.
  defaults.json: "{\"hook\":{\"image\":{\"repository\":\"midships/hook\",\"tag\":\"0.5.0\",\"pullPolicy\":\"IfNotPresent\"}},\"console\":{\"image\":{\"repository\":\"apacherocketmq/rocketmq-dashboard\",\"tag\":\"2.1.0\",\"pullPolicy\":\"IfNotPresent\"}}}"
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-before
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if or $.midships.preparesInstall (and $checksInstall (or $.Chart.IsRoot (not $.Values.imagePullSecrets))) }}pre-install,{{ end }}pre-upgrade,pre-rollback
    helm.sh/hook-weight: "5"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- $logs := $.Values.hook.outputLogs | default "Auto" }}
    {{- if eq $logs "Always" }}
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
    {{- else if or (eq $logs "OnFailure") (and (eq $logs "Auto") (not $.midships.hasFlux)) }}
    helm.sh/hook-output-log-policy: hook-failed
    {{- end }}
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: {{ include "rocketmq.deadlineSeconds" . }}
  # Helm deletes a successful Job. A failed one is kept for a day.
  ttlSecondsAfterFinished: 86400
  # Retry only crashes. With this policy, a pod is replaced only after it has terminated.
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes:
          containerName: hook
          operator: In
          values: [10, 11, 12, 13, 64, 70]
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
  template:
    metadata:
      labels:
        {{- include "rocketmq.podLabels" . | nindent 8 }}
        midships/component: hook
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "rocketmq.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
      annotations:
        {{- . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ include "rocketmq.fullName" . }}-before
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 20
      {{- with $.Values.hook.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.hook.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "rocketmq.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "rocketmq.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
      securityContext:
        {{- if ne (toJson $podSecurity) (toJson $podDefaults) }}
        {{- toYaml $podSecurity | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: {{ 65532 }}
        runAsGroup: {{ 65532 }}
        seccompProfile:
          type: RuntimeDefault
        {{- end }}
      containers:
        - name: hook
          image: {{ include "rocketmq.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [run, --phase, before, --desired, /etc/midships/desired.json{{ if $.Values.accessControl.secretName }}, --credentials, /etc/midships-credentials{{ end }}{{ if $.Values.tls.secretName }}, --tls, /etc/midships-tls{{ end }}]
          env:
            - name: MIDSHIPS_IDENTITY
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: MIDSHIPS_JOB
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['job-name']
            - name: MIDSHIPS_LOG
              value: {{ eq ($.Values.hook.outputLogs | default "Auto") "Always" | ternary "full" "brief" }}
            {{- if not $.midships.isLive }}
            - name: MIDSHIPS_RENDERED_OFFLINE
              value: "true"
            {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rocketmq.resources" $.Values.hook.resources | nindent 12 }}
          securityContext:
            {{- if not (deepEqual $containerSecurity $containerDefaults) }}
            {{- toYaml $containerSecurity | nindent 12 }}
            {{- else }}
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
            {{- end }}
          volumeMounts:
            - name: desired
              mountPath: /etc/midships
              readOnly: true
            {{- if $.Values.accessControl.secretName }}
            - name: credentials
              mountPath: /etc/midships-credentials
              readOnly: true
            {{- end }}
            {{- if $.Values.tls.secretName }}
            - name: certificates
              mountPath: /etc/midships-tls
              readOnly: true
            {{- end }}
            {{- if include "rocketmq.connectionLogin" $ }}
            - name: connection
              mountPath: /etc/midships-connection
              readOnly: true
            {{- end }}
      volumes:
        - name: desired
          configMap:
            name: {{ include "rocketmq.fullName" $ }}-before
      {{- with include "rocketmq.connectionLogin" $ | fromYaml }}
        - name: connection
          secret:
            {{- set . "optional" true | toYaml | nindent 12 }}
      {{- end }}
      {{- with $.Values.accessControl.secretName }}
        # Optional, so that the hook starts and reports a missing Secret.
        - name: credentials
          secret:
            secretName: {{ . | quote }}
            {{- if not $.awaitsPassword }}
            optional: true
            items:
              - key: accessKey
                path: accessKey
              - key: secretKey
                path: secretKey
              {{- if hasPrefix "4." $.Values.brokers.image.tag }}
              - key: plain_acl.yml
                path: plain_acl.yml
              {{- end }}
            {{- end }}
      {{- end }}
      {{- with $.Values.tls.secretName }}
        - name: certificates
          secret:
            secretName: {{ . | quote }}
            optional: true
            items:
              - key: ca.crt
                path: ca.crt
              - key: tls.crt
                path: tls.crt
              - key: tls.key
                path: tls.key

      {{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-after
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-after
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-journal", "{{ $name }}-operations", "{{ $name }}-logs"]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-after"]
    verbs: [get]
  {{- if $.Values.connectionSecret.enabled }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: ["{{ $name }}-connection"]
    verbs: [get, create, patch{{ if $.midships.openShift }}, delete{{ end }}]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-connection"]
    verbs: [get]
  {{- if $.midships.isLive }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-connection-owner"]
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- end }}
  {{- end }}
  # To yield to the Job of a newer revision.
  - apiGroups: [batch]
    resources: [jobs]
    resourceNames: ["{{ $name }}-before", "{{ $name }}-after"]
    verbs: [get]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [list]
  {{- if ($.Values.zones).enabled }}
  # EndpointSlices name the zone of each pod.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  {{- end }}
  # Quota, provisioning and mount errors appear only in Events.
  - apiGroups: [""]
    resources: [events]
    verbs: [create, list]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-brokers"]
    verbs: [get]
  {{- if $.Values.brokers.enabled }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}-0
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master-0
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}-0
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}-0
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master-0
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}-0
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [get]
  {{- end }}
  {{- if and $.Values.brokers.enabled (not $.Values.controllers.enabled) (or (int $.Values.brokers.replicasPerGroup) false) }}
  # To copy a replica's files to a master that has lost its volume, and to compare them before either is deleted. WebSocket requests
  # need both verbs.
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
  {{- if $.Values.controllers.enabled }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- range $number := until 7 }}
      - {{ $name }}-controller-{{ $number }}
      {{- end }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- range $number := until 7 }}
      - {{ $name }}-controller-{{ $number }}
      {{- end }}
    verbs: [get]
  {{- end }}
  {{- if eq .Values.nameServers.source "Own" }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- range $number := until 9 }}
      - {{ $name }}-name-server-{{ $number }}
      {{- end }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- range $number := until 9 }}
      - {{ $name }}-name-server-{{ $number }}
      {{- end }}
    verbs: [get]
  {{- end }}
  {{- if $.Values.brokers.enabled }}
  # Helm does not delete a StatefulSet that only a failed revision created.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}
      {{- end }}
      {{- end }}
      {{- end }}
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
  # To replace the volumes on a node that is gone.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - data-{{ $name }}-broker-{{ $group }}-{{ $number }}-0
      {{- end }}
      {{- else }}
      - data-{{ $name }}-broker-{{ $group }}-master-0
      {{- range $number := untilStep 1 5 1 }}
      - data-{{ $name }}-broker-{{ $group }}-replica-{{ $number }}-0
      {{- end }}
      {{- end }}
      {{- end }}
      {{- range $number := until 9 }}
      - data-{{ $name }}-name-server-{{ $number }}
      {{- end }}
      {{- range $number := until 7 }}
      - data-{{ $name }}-controller-{{ $number }}
      {{- end }}
    verbs: [delete]
  {{- end }}
  {{- if and (eq $.Values.nameServers.source "Own") (eq $.Values.nameServers.storage.mode "StorageClass") (eq $.Values.nameServers.storage.onScaleIn "Delete") }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- range $number := until 9 }}
      - data-{{ $name }}-name-server-{{ $number }}
      {{- end }}
    verbs: [delete]
  {{- end }}
  {{- if and $.Values.controllers.enabled (eq $.Values.controllers.storage.mode "StorageClass") (eq $.Values.controllers.storage.onScaleIn "Delete") }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- range $number := until 7 }}
      - data-{{ $name }}-controller-{{ $number }}
      {{- end }}
    verbs: [delete]
  {{- end }}
  {{- if and $.Values.brokers.enabled (eq $.Values.brokers.storage.mode "HostPath") }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}-0
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master-0
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}-0
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [patch]
  {{- end }}
  {{- if and $.Values.controllers.enabled (eq $.Values.controllers.storage.mode "HostPath") }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      - {{ $name }}-controller
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range $number := until 7 }}
      - {{ $name }}-controller-{{ $number }}
      {{- end }}
    verbs: [patch]
  {{- end }}
  {{- if and (eq $.Values.nameServers.source "Own") (eq $.Values.nameServers.storage.mode "HostPath") }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      - {{ $name }}-name-server
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range $number := until 9 }}
      - {{ $name }}-name-server-{{ $number }}
      {{- end }}
    verbs: [patch]
  {{- end }}
  # A broker can be drained only through its Service.
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  - apiGroups: [""]
    resources: [services]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if true }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}
      {{- end }}
      {{- end }}
      {{- end }}
      {{- range $group := until 32 }}
      {{- if false }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}
      {{- end }}
      {{- end }}
      {{- end }}
    verbs: [patch, delete]
  {{- $isOffline := not $.midships.isLive }}
  {{- $rendering := dict "legacy" $.midships.legacy "keepsPods" (or $isOffline (eq $.Values.brokers.storage.mode "EmptyDir") $.Values.tls.secretName (eq (toString $.Values.outside.advertise) "LoadBalancer") | empty | not) }}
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
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}-0
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master-0
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}-0
      {{- end }}
      {{- end }}
      {{- end }}
      {{- range $number := until 9 }}
      - {{ $name }}-name-server-{{ $number }}
      {{- end }}
    verbs: [patch]
  {{- end }}
  {{- if and $.Values.checkReplacements (or $isOffline $.Values.serviceAccount.name (contains " envFrom:" (toJson $pods))) }}
  {{- $_ := set $rendering "pods" (dict) }}
  # To find out whether new pods can be admitted, scheduled and pulled.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: ["{{ $name }}-probe"]
    verbs: [get, create, patch, delete]
  {{- end }}
  {{- $disabled := list }}
  {{- if not (and $.Values.backup.enabled $.Values.backup.beforeUpgrade) }}{{ $disabled = append $disabled (print $name "-pre-backup") }}{{ end }}
  {{- if not $.Values.restore.enabled }}{{ $disabled = append $disabled (print $name "-restore") }}{{ end }}
  {{- with $disabled }}
  {{- $_ := set $rendering "disabledJobs" . }}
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
  # To keep an apply without hooks from deleting a StatefulSet that has not been drained.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $group := until 32 }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until 5 }}
      - {{ $name }}-broker-{{ $group }}-{{ $number }}
      {{- end }}
      {{- else }}
      - {{ $name }}-broker-{{ $group }}-master
      {{- range $number := untilStep 1 5 1 }}
      - {{ $name }}-broker-{{ $group }}-replica-{{ $number }}
      {{- end }}
      {{- end }}
      {{- end }}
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
  name: {{ $name }}-after
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-after
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-after
    namespace: {{ $.Release.Namespace | quote }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-after
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- if $.Values.connectionSecret.enabled }}
{{- $_ := set $rendering "connection" (include "rocketmq.connection" $ | fromYaml) }}
{{- end }}
data:
  # Lets the hook distinguish a rollback from an upgrade.
  revision: {{ .Release.Revision | quote }}
  {{- $input := merge (dict "gitOps" .midships.isGitOps "createsSecrets" .midships.createsSecrets) ($rendering) }}
  rendering.json: {{ toJson $input | quote }}
  {{- if .midships.mayHaveOlderHook }}
  # Hook images before 0.3.0 read these fields of rendering.json from keys of their own.
  gitops: {{ quote $input.gitOps }}
  creates-secrets: {{ quote $input.createsSecrets }}
  {{- with $input.connection }}
  connection.json: {{ toJson . | quote }}
  {{- end }}
  {{- end }}
  desired.json: {{ dict "format" 1 "chart" "rocketmq" "chartVersion" "0.5.0" "release" .Release.Name "namespace" .Release.Namespace "fullName" $name "templates" $templates "values" .midships.hookValues | toJson | quote }}
  # The changed values that only templates read, by path.
  manifest.json: {{ pick .midships "legacyDefaults" "fastStartup" "probesRegistration" | merge (dict "values" .midships.manifestValues) | toJson | quote }}
  # Defaults set when the chart was published. Tools that export the values omit them.
  defaults.json: "{\"hook\":{\"image\":{\"repository\":\"midships/hook\",\"tag\":\"0.5.0\",\"pullPolicy\":\"IfNotPresent\"}},\"console\":{\"image\":{\"repository\":\"apacherocketmq/rocketmq-dashboard\",\"tag\":\"2.1.0\",\"pullPolicy\":\"IfNotPresent\"}}}"
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-after
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-weight: "5"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- $logs := $.Values.hook.outputLogs | default "Auto" }}
    {{- if eq $logs "Always" }}
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
    {{- else if or (eq $logs "OnFailure") (and (eq $logs "Auto") (not $.midships.hasFlux)) }}
    helm.sh/hook-output-log-policy: hook-failed
    {{- end }}
    {{- range $key, $value := dict "argocd.argoproj.io/hook" "Sync" "argocd.argoproj.io/sync-wave" "0" }}
    {{- if not (hasKey (default (dict) $.Values.commonAnnotations) $key) }}
    {{ $key }}: {{ quote $value }}
    {{- end }}
    {{- end }}
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{ include "rocketmq.afterJob" . }}
{{- if and ($.Values.selfHealing).enabled ($.Values.selfHealing).rebuildAfterNodeLoss }}
{{- if regexMatch `^v?0\.[123]\.` (toString $.Values.hook.image.tag) }}
{{- fail "selfHealing.rebuildAfterNodeLoss: the hook image is too old for it. Upgrade with --reset-then-reuse-values instead of --reuse-values, and remove hook.image.tag if you set it." }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-nodes.{{ $.Release.Namespace }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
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
  name: {{ $name }}-nodes.{{ $.Release.Namespace }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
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
  name: {{ $name }}-after
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    kubernetes.io/description: "Reconciles the release with its values; scheduled runs only repair it"
    argocd.argoproj.io/ignore-healthcheck: "true"
    {{- with $.Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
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
