{{- include "redis-cluster.prepare" . -}}
{{/* The hook Jobs that run operations before and after an upgrade, with exactly the rights that they need. */}}
{{- $name := include "redis-cluster.fullName" . }}
{{- $pods := dict }}
{{- $templates := dict }}
{{- $_ := set $pods "server" (include "redis-cluster.serverTemplate" (merge (dict "shard" 0) .)) }}
{{- $_ := set $templates "server" (sha256sum $pods.server) }}
{{- define "redis-cluster.beforeJob" -}}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: {{ include "redis-cluster.deadlineSeconds" . }}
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
        {{- include "redis-cluster.podLabels" . | nindent 8 }}
        midships/component: hook
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "redis-cluster.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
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
      serviceAccountName: {{ include "redis-cluster.fullName" . }}-before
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
      {{- include "redis-cluster.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "redis-cluster.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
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
          image: {{ include "redis-cluster.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [run, --phase, before, --desired, /etc/midships/desired.json{{ if (include "redis-cluster.passwordSecret" $) }}, --credentials, /etc/midships-credentials{{ end }}{{ if $.Values.tls.secretName }}, --tls, /etc/midships-tls{{ end }}]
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
            {{- include "redis-cluster.resources" $.Values.hook.resources | nindent 12 }}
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
            {{- if (include "redis-cluster.passwordSecret" $) }}
            - name: credentials
              mountPath: /etc/midships-credentials
              readOnly: true
            {{- end }}
            {{- if $.Values.tls.secretName }}
            - name: certificates
              mountPath: /etc/midships-tls
              readOnly: true
            {{- end }}
            {{- if include "redis-cluster.connectionLogin" $ }}
            - name: connection
              mountPath: /etc/midships-connection
              readOnly: true
            {{- end }}
      volumes:
        - name: desired
          configMap:
            name: {{ include "redis-cluster.fullName" $ }}-before
      {{- with include "redis-cluster.connectionLogin" $ | fromYaml }}
        - name: connection
          secret:
            {{- set . "optional" true | toYaml | nindent 12 }}
      {{- end }}
      {{- with (include "redis-cluster.passwordSecret" $) }}
        # Optional, so that the hook starts and reports a missing Secret.
        - name: credentials
          secret:
            secretName: {{ . | quote }}
            {{- if not $.awaitsPassword }}
            optional: true
            items:
              - key: {{ include "redis-cluster.passwordKey" $ | quote }}
                path: password
              - key: {{ printf "previous-%s" (include "redis-cluster.passwordKey" $) | quote }}
                path: previous-password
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

      {{- end }}
{{- end }}
{{- define "redis-cluster.afterJob" -}}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: {{ include "redis-cluster.deadlineSeconds" . }}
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
        {{- include "redis-cluster.podLabels" . | nindent 8 }}
        midships/component: hook
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "redis-cluster.jobAnnotations" (dict "root" . "annotations" .Values.hook.annotations) }}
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
      serviceAccountName: {{ include "redis-cluster.fullName" . }}-after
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
      {{- include "redis-cluster.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "redis-cluster.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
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
          image: {{ include "redis-cluster.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [run, --phase, after, --desired, /etc/midships/desired.json{{ if (include "redis-cluster.passwordSecret" $) }}, --credentials, /etc/midships-credentials{{ end }}{{ if $.Values.tls.secretName }}, --tls, /etc/midships-tls{{ end }}]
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
            {{- include "redis-cluster.resources" $.Values.hook.resources | nindent 12 }}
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
            {{- if (include "redis-cluster.passwordSecret" $) }}
            - name: credentials
              mountPath: /etc/midships-credentials
              readOnly: true
            {{- end }}
            {{- if $.Values.tls.secretName }}
            - name: certificates
              mountPath: /etc/midships-tls
              readOnly: true
            {{- end }}
            {{- if include "redis-cluster.connectionLogin" $ }}
            - name: connection
              mountPath: /etc/midships-connection
              readOnly: true
            {{- end }}
      volumes:
        - name: desired
          configMap:
            name: {{ include "redis-cluster.fullName" $ }}-after
      {{- with include "redis-cluster.connectionLogin" $ | fromYaml }}
        - name: connection
          secret:
            {{- set . "optional" true | toYaml | nindent 12 }}
      {{- end }}
      {{- with (include "redis-cluster.passwordSecret" $) }}
        # Optional, so that the hook starts and reports a missing Secret.
        - name: credentials
          secret:
            secretName: {{ . | quote }}
            {{- if not $.awaitsPassword }}
            optional: true
            items:
              - key: {{ include "redis-cluster.passwordKey" $ | quote }}
                path: password
              - key: {{ printf "previous-%s" (include "redis-cluster.passwordKey" $) | quote }}
                path: previous-password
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
    {{- include "redis-cluster.labels" $ | nindent 4 }}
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
    {{- include "redis-cluster.labels" $ | nindent 4 }}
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
    {{- include "redis-cluster.labels" $ | nindent 4 }}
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
    {{- include "redis-cluster.labels" $ | nindent 4 }}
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
    {{- include "redis-cluster.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if or $.midships.preparesInstall (eq $.Values.authentication.source "Secret") }}pre-install,{{ end }}pre-upgrade,pre-rollback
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
    {{- include "redis-cluster.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if or $.midships.preparesInstall (eq $.Values.authentication.source "Secret") }}pre-install,{{ end }}pre-upgrade,pre-rollback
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
  {{- if include "redis-cluster.siteRole" $ }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-standby"]
    verbs: [get, patch]
  # A role change waits until the recorder has stored the last writes, or has announced the promotion.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-recorder"]
    verbs: [get]
  {{- end }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- range $shard := until 64 }}
      {{- range $server := until 5 }}
      - {{ $name }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
      {{- end }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- range $shard := until 64 }}
      {{- range $server := until 5 }}
      - {{ $name }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
      {{- end }}
    verbs: [get]
  {{- if $.Values.restore.enabled }}
  # To record that a running release does not keep clients out.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-configuration"]
    verbs: [get, patch]
  {{- end }}
  # Volume expansion patches PVCs and recreates StatefulSets. Only PVCs that were never bound are deleted.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- range $shard := until (int $.Values.shards.count) }}
      {{- range $server := until 5 }}
      - data-{{ $name }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
      {{- end }}
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $shard := until (int $.Values.shards.count) }}
      - {{ $name }}-shard-{{ $shard }}
      {{- end }}
    verbs: [delete]
  {{- if eq "HostPath" $.Values.persistence.storage.mode }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $shard := until 64 }}
      - {{ $name }}-shard-{{ $shard }}
      {{- end }}
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range $shard := until 64 }}
      {{- range $server := until 5 }}
      - {{ $name }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
      {{- end }}
    verbs: [patch]
  {{- end }}
  {{- $isOffline := not $.midships.isLive }}
  {{- $rendering := dict "legacy" $.midships.legacy "keepsPods" (or $isOffline (eq $.Values.persistence.storage.mode "EmptyDir") (eq $.Values.persistence.mode "None") false | empty | not) }}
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
      {{- range $shard := until (int $.Values.shards.count) }}
      {{- range $server := until 5 }}
      - {{ $name }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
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
  {{- fail (printf "nameLabel: Service %s belongs to another system, but its selector %s matches this release's pods, so its clients would be split between both. Set nameLabel to midships-redis-cluster, remove any matching pod.labels, or use another namespace. If this is intended, annotate the Service with midships/shared=true." $service.metadata.name (toJson $selector)) }}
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
  {{- if $.midships.initsPassword }}
  {{- $_ := set $rendering "disabledJobs" (append (default (list) $rendering.disabledJobs) (print $name "-init-password")) }}
  # To remove the Job that has created the password, and its permissions.
  {{- range $group, $resources := dict "" "serviceaccounts" "batch" "jobs" "rbac.authorization.k8s.io" "roles, rolebindings" }}
  - apiGroups: [{{ quote $group }}]
    resources: [{{ $resources }}]
    resourceNames: ["{{ $name }}-init-password"]
    verbs: [{{ if eq $group "batch" }}get, {{ end }}delete]
  {{- end }}
  {{- end }}
  # To keep an apply without hooks from deleting a StatefulSet that has not been drained.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $shard := until 64 }}
      - {{ $name }}-shard-{{ $shard }}
      {{- end }}
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- if $.midships.isLive }}
  {{- $_ := set $rendering "owners" (list (print $name "-servers") (print $name "-configuration")) }}
  - apiGroups: [""]
    resources: [services]
    resourceNames: ["{{ $name }}-servers"]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-configuration"]
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-before
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-cluster.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if or $.midships.preparesInstall (eq $.Values.authentication.source "Secret") }}pre-install,{{ end }}pre-upgrade,pre-rollback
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
    {{- include "redis-cluster.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if or $.midships.preparesInstall (eq $.Values.authentication.source "Secret") }}pre-install,{{ end }}pre-upgrade,pre-rollback
    helm.sh/hook-weight: "4"
    helm.sh/hook-delete-policy: before-hook-creation
    {{- with omit $.Values.commonAnnotations "argocd.argoproj.io/sync-wave" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- if $.Values.connectionSecret.enabled }}
{{- $_ := set $rendering "connection" (include "redis-cluster.connection" $ | fromYaml) }}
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
  desired.json: {{ dict "format" 1 "chart" "redis-cluster" "chartVersion" "0.5.0" "release" .Release.Name "namespace" .Release.Namespace "fullName" $name "templates" $templates "values" .midships.hookValues | toJson | quote }}
  # The changed values that only templates read, by path.
  manifest.json: {{ pick .midships "legacyDefaults" "fastStartup" | merge (dict "values" .midships.manifestValues) | toJson | quote }}
  # Defaults set when the chart was published. Tools that export the values omit them.
  defaults.json: "{\"hook\":{\"image\":{\"repository\":\"midships/hook\",\"tag\":\"0.5.0\",\"pullPolicy\":\"IfNotPresent\"}}}"
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-before
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-cluster.labels" $ | nindent 4 }}
    midships/component: hook
  annotations:
    helm.sh/hook: {{ if or $.midships.preparesInstall (eq $.Values.authentication.source "Secret") }}pre-install,{{ end }}pre-upgrade,pre-rollback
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
{{- if $.midships.mergesPreflight }}
{{ include "redis-cluster.beforeJobWithPreflight" . }}
{{- else }}
{{ include "redis-cluster.beforeJob" . }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-after
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-cluster.labels" $ | nindent 4 }}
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
    {{- include "redis-cluster.labels" $ | nindent 4 }}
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
  {{- if include "redis-cluster.siteRole" $ }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-standby"]
    verbs: [get, patch]
  # A role change waits until the recorder has stored the last writes, or has announced the promotion.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-recorder"]
    verbs: [get]
  {{- end }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- range $shard := until 64 }}
      {{- range $server := until 5 }}
      - {{ $name }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
      {{- end }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- range $shard := until 64 }}
      {{- range $server := until 5 }}
      - {{ $name }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
      {{- end }}
    verbs: [get]
  # Helm does not delete a StatefulSet that only a failed revision created.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $shard := until 64 }}
      - {{ $name }}-shard-{{ $shard }}
      {{- end }}
    verbs: [delete]
  {{- if eq "HostPath" $.Values.persistence.storage.mode }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $shard := until 64 }}
      - {{ $name }}-shard-{{ $shard }}
      {{- end }}
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- range $shard := until 64 }}
      {{- range $server := until 5 }}
      - {{ $name }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
      {{- end }}
    verbs: [patch]
  {{- end }}
  {{- if and ($.Values.selfHealing).enabled ($.Values.selfHealing).rebuildAfterNodeLoss }}
  # To replace the volumes on a node that is gone.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- range $shard := until (int $.Values.shards.count) }}
      {{- range $server := until 5 }}
      - data-{{ $name }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
      {{- end }}
    verbs: [delete]
  {{- end }}
  {{- if and true (eq $.Values.persistence.storage.mode "StorageClass") (eq $.Values.persistence.storage.onScaleIn "Delete") }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
      {{- range $shard := until (int $.Values.shards.count) }}
      {{- range $server := until 5 }}
      - data-{{ $name }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
      {{- end }}
    verbs: [delete]
  {{- end }}
  {{- $isOffline := not $.midships.isLive }}
  {{- $rendering := dict "legacy" $.midships.legacy "keepsPods" (or $isOffline (eq $.Values.persistence.storage.mode "EmptyDir") (eq $.Values.persistence.mode "None") false | empty | not) }}
  {{- if and $.Values.server.resizeInPlace (not $.midships.hasOlderHook) }}
  {{- $_ := set (set $rendering "keepsPods" true) "resizesPods" true }}
  - apiGroups: [""]
    resources: [pods/resize]
    resourceNames:
      {{- range $shard := until (int $.Values.shards.count) }}
      {{- range $server := until 5 }}
      - {{ $name }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
      {{- end }}
    verbs: [patch]
  {{- end }}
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
      {{- range $shard := until (int $.Values.shards.count) }}
      {{- range $server := until 5 }}
      - {{ $name }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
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
  {{- if $.midships.initsPassword }}
  {{- $_ := set $rendering "disabledJobs" (append (default (list) $rendering.disabledJobs) (print $name "-init-password")) }}
  # To remove the Job that has created the password, and its permissions.
  {{- range $group, $resources := dict "" "serviceaccounts" "batch" "jobs" "rbac.authorization.k8s.io" "roles, rolebindings" }}
  - apiGroups: [{{ quote $group }}]
    resources: [{{ $resources }}]
    resourceNames: ["{{ $name }}-init-password"]
    verbs: [{{ if eq $group "batch" }}get, {{ end }}delete]
  {{- end }}
  {{- end }}
  # To keep an apply without hooks from deleting a StatefulSet that has not been drained.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- range $shard := until 64 }}
      - {{ $name }}-shard-{{ $shard }}
      {{- end }}
    verbs: [patch{{ if $.midships.openShift }}, delete{{ end }}]
  {{- if $.midships.isLive }}
  {{- $_ := set $rendering "owners" (list (print $name "-servers") (print $name "-configuration")) }}
  - apiGroups: [""]
    resources: [services]
    resourceNames: ["{{ $name }}-servers"]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-configuration"]
    verbs: [get]
  {{- end }}
  {{- if $.midships.mayHaveOlderHook }}
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames: ["{{ $name }}-after"]
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-after
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-cluster.labels" $ | nindent 4 }}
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
    {{- include "redis-cluster.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- if $.Values.connectionSecret.enabled }}
{{- $_ := set $rendering "connection" (include "redis-cluster.connection" $ | fromYaml) }}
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
  desired.json: {{ dict "format" 1 "chart" "redis-cluster" "chartVersion" "0.5.0" "release" .Release.Name "namespace" .Release.Namespace "fullName" $name "templates" $templates "values" .midships.hookValues | toJson | quote }}
  # The changed values that only templates read, by path.
  manifest.json: {{ pick .midships "legacyDefaults" "fastStartup" | merge (dict "values" .midships.manifestValues) | toJson | quote }}
  # Defaults set when the chart was published. Tools that export the values omit them.
  defaults.json: "{\"hook\":{\"image\":{\"repository\":\"midships/hook\",\"tag\":\"0.5.0\",\"pullPolicy\":\"IfNotPresent\"}}}"
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-after
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "redis-cluster.labels" $ | nindent 4 }}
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
{{ include "redis-cluster.afterJob" (merge (dict "awaitsPassword" .midships.initsPassword) .) }}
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
    {{- include "redis-cluster.labels" $ | nindent 4 }}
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
    {{- include "redis-cluster.labels" $ | nindent 4 }}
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
    {{- include "redis-cluster.labels" $ | nindent 4 }}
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
        {{- include "redis-cluster.labels" $ | nindent 8 }}
        midships/component: hook
    {{- include "redis-cluster.afterJob" $ | nindent 4 }}
