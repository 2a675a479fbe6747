{{/* The affinity of a pod with the values $.pod, or anti-affinity to the pods with the label $.peers. */}}
{{- define "rocketmq@0.8.0.affinity" }}
      {{- $strict := $.pod.antiAffinity }}
      {{- if $.pod.affinity }}
      affinity:
        {{- toYaml $.pod.affinity | nindent 8 }}
      {{- else if ne $strict "None" }}
      affinity:
        podAntiAffinity:
          {{- if eq $strict "Hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
                  {{ $.peers }}

          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
                    {{ $.peers }}

          {{- end }}
      {{- end }}
{{- end }}

{{/* The volumeClaimTemplates of a StatefulSet. */}}
{{- define "rocketmq@0.8.0.claimTemplates" -}}
volumeClaimTemplates:
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      name: data
      labels:
        midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
    spec:
      accessModes:
        - {{ $.accessMode }}
      {{- with $.className }}
      storageClassName: {{ trimPrefix "-" . | quote }}
      {{- end }}
      resources:
        requests:
          storage: {{ $.size }}
{{- end }}

{{/* The data volume of a pod without a PVC. */}}
{{- define "rocketmq@0.8.0.dataVolume" }}
        {{- if eq $.mode "EmptyDir" }}
        - name: data
          emptyDir:
            sizeLimit: {{ $.size }}
        {{- else if eq $.mode "HostPath" }}
        - name: data
          hostPath:
            path: {{ $.hostPath | quote }}
            type: DirectoryOrCreate
        {{- end }}
{{- end }}

{{/* The PodDisruptionBudget of a component that can lose $.spare pods. */}}
{{- define "rocketmq@0.8.0.disruptionBudget" }}
{{- if $.Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "rocketmq@0.8.0.metadata" $ | nindent 2 }}
spec:
  maxUnavailable: {{ $.spare | min $.Values.podDisruptionBudget.maxUnavailable | max 1 }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
      midships/component: {{ $.component }}
      {{- range $.labels }}
      {{ . }}
      {{- end }}
{{- end }}
{{- end }}

{{/* The init container that gives a HostPath directory to the user of the server. */}}
{{- define "rocketmq@0.8.0.ownerContainer" -}}
# The kubelet makes the directory for root; only root may hand it over to the user of the server.
- name: owner
  image: {{ $.ownerImage | quote }}
  imagePullPolicy: {{ $.pullPolicy }}
  command: ["chown", "{{ coalesce $.security.container.runAsUser $.security.pod.runAsUser $.user | int64 }}:{{ coalesce
      $.security.container.runAsGroup $.security.pod.runAsGroup $.user | int64 }}", "/data"]
  env:
    - name: MIDSHIPS_POD_NAME
      valueFrom:
        fieldRef:
          fieldPath: metadata.name
  resources:
    {{- include "rocketmq@0.8.0.resources" $.resources | nindent 4 }}
  securityContext:
    runAsNonRoot: false
    runAsUser: 0
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop:
        - ALL
      add:
        - CHOWN
  volumeMounts:
    - name: data
      mountPath: /data
      subPathExpr: "{{ $.Release.Namespace }}/$(MIDSHIPS_POD_NAME)"
{{- end }}

{{/* The account, network and nodes of a pod with the values $.pod. */}}
{{- define "rocketmq@0.8.0.podAccountAndNodes" }}
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ with $.Values.serviceAccount.name }}{{ quote . }}{{ else }}{{ include "rocketmq@0.8.0.fullName" $ }}{{ end }}
      automountServiceAccountToken: {{ not (not $.hasToken) }}
      enableServiceLinks: false
      {{- if $.pod.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      {{- with $.pod.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with $.pod.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.pod.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}

{{/* The init container that copies the pod program into the volume `scripts`. */}}
{{- define "rocketmq@0.8.0.programContainer" -}}
- name: program
  image: {{ include "rocketmq@0.8.0.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
  imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
  command: ["/midships-pod"]
  args: ["place", "/scripts"]
  terminationMessagePolicy: FallbackToLogsOnError
  resources:
    {{- include "rocketmq@0.8.0.resources" $.resources | nindent 4 }}
  securityContext:
    {{- include "rocketmq@0.8.0.containerSecurityContext" $.security | nindent 4 }}
  volumeMounts:
    - name: scripts
      mountPath: /scripts
    {{- if $.writesPassword }}
    - name: run
      mountPath: /run/redis
    - name: password
      mountPath: /config/password
      readOnly: true
    {{- end }}
{{- end }}

{{/* The constraints that spread a component over zones, and the user's $.constraints for the pods with $.peers. */}}
{{- define "rocketmq@0.8.0.topologySpread" }}
      {{- $isApart := $.isApart }}
      {{- range $.constraints }}
      {{- $isApart = and $isApart (not (and (eq .topologyKey "kubernetes.io/hostname") (eq .whenUnsatisfiable "DoNotSchedule"))) }}
      {{- end }}
      {{- if or $isApart ($.Values.zones).enabled $.constraints }}
      topologySpreadConstraints:
        {{- if and ($.Values.zones).enabled (not $.isStateless) }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          minDomains: {{ $.Values.zones.count | default 3 | int }}
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
              {{- range list $.spreadLabel $.copiesLabel | compact }}
              {{ . }}
              {{- end }}
        {{- end }}
        {{- if and ($.Values.zones).enabled (or $.isStateless $.copiesLabel) }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
              {{- range list $.spreadLabel }}
              {{ . }}
              {{- end }}
        {{- end }}
        {{- if $isApart }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          {{- if and $.copiesLabel (eq (int $.number) 0) (not $.Values.controllers.enabled) }}
          # A master also avoids the other masters, so that one node cannot stop every send.
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
            matchExpressions:
              - {key: midships/spread, operator: In, values: [master, {{ quote $.group }}]}
          {{- else }}
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
              {{- range concat $.peers (list $.copiesLabel) | compact | uniq }}
              {{ . }}
              {{- end }}
          {{- end }}
        {{- end }}
        {{- range $.constraints }}
        {{- if and ($.Values.zones).enabled (eq .topologyKey "topology.kubernetes.io/zone") }}{{ continue }}{{ end }}
        - topologyKey: {{ .topologyKey | quote }}
          maxSkew: {{ int .maxSkew }}
          whenUnsatisfiable: {{ .whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "rocketmq@0.8.0.fullName" $ }}
              {{- range $.peers }}
              {{ . }}
              {{- end }}
        {{- end }}
      {{- end }}
{{- end }}
