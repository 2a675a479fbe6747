{{- include "nfs-storage.prepare" . -}}
{{/* The program that makes a directory for each claim: a PodDisruptionBudget and a Deployment. Of several pods one works, which the
     lock tells. */}}
{{- $name := include "nfs-storage.fullName" . }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "nfs-storage.labels" $ | nindent 4 }}
    midships/component: provisioner
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      midships/cluster: {{ $name }}
      midships/component: provisioner
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "nfs-storage.labels" $ | nindent 4 }}
    midships/component: provisioner
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ int .Values.provisioner.replicas }}
  # A new pod needs no node beside that of the old one.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 0
      maxUnavailable: 1
  selector:
    matchLabels:
      midships/cluster: {{ $name }}
      midships/component: provisioner
  template:
    metadata:
      labels:
        {{- include "nfs-storage.podLabels" . | nindent 8 }}
        midships/component: provisioner
        {{- with .Values.provisioner.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.provisioner.pod.annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ include "nfs-storage.fullName" $ }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      {{- if $.Values.provisioner.pod.hostNetwork }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      {{- end }}
      {{- with $.Values.provisioner.pod.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with $.Values.provisioner.pod.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.provisioner.pod.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $zoned := false }}
      {{- if or $zoned $.Values.provisioner.pod.topologySpread }}
      topologySpreadConstraints:
        {{- range $.Values.provisioner.pod.topologySpread }}
        {{- if not (and $zoned (eq .topologyKey "topology.kubernetes.io/zone")) }}
        - topologyKey: {{ .topologyKey | quote }}
          maxSkew: {{ int .maxSkew }}
          whenUnsatisfiable: {{ .whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              midships/cluster: {{ include "nfs-storage.fullName" $ }}
              midships/component: provisioner
        {{- end }}
        {{- end }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "nfs-storage.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.provisioner.pod.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (int .Values.provisioner.runAsUser) "runAsGroup" (int .Values.provisioner.runAsGroup) "fsGroup" (int .Values.provisioner.runAsGroup) "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not (or (ne (int .Values.provisioner.runAsUser) 65534) (ne (int .Values.provisioner.runAsGroup) 65534))) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "nfs-storage.override" (list $podSecurity $.Values.podSecurityContext $.Values.provisioner.pod.securityContext) }}
      {{- /* Without an fsGroup, mounted Secrets belong to root. OpenShift assigns one. */}}
      {{- $secretMode := ternary "0440" "0444" (or $.midships.openShift (hasKey $podSecurity "fsGroup")) }}
      securityContext:
        {{- if ne (toJson $podSecurity) (toJson $podDefaults) }}
        {{- toYaml $podSecurity | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: {{ int .Values.provisioner.runAsUser }}
        runAsGroup: {{ int .Values.provisioner.runAsGroup }}
        fsGroup: {{ int .Values.provisioner.runAsGroup }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
        {{- end }}
      {{- $strict := .Values.provisioner.pod.antiAffinity }}
      {{- if .Values.provisioner.pod.affinity }}
      affinity:
        {{- toYaml .Values.provisioner.pod.affinity | nindent 8 }}
      {{- else if ne $strict "None" }}
      affinity:
        podAntiAffinity:
          {{- if eq $strict "Hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  midships/cluster: {{ include "nfs-storage.fullName" $ }}
                  midships/component: provisioner

          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    midships/cluster: {{ include "nfs-storage.fullName" $ }}
                    midships/component: provisioner

          {{- end }}
      {{- end }}
      {{- if and $.Values.provisioner.pod.initContainers (not (false)) }}
      initContainers:
      {{- end }}
        {{- range $.Values.provisioner.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $containerSecurity .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      containers:
        - name: provisioner
          image: {{ include "nfs-storage.image" (dict "root" . "image" .Values.provisioner.image) | quote }}
          imagePullPolicy: {{ .Values.provisioner.image.pullPolicy }}
          env:
            - name: PROVISIONER_NAME
              value: {{ include "nfs-storage.provisionerName" . | quote }}
            - name: NFS_SERVER
              value: {{ .Values.nfs.server | quote }}
            - name: NFS_PATH
              value: {{ .Values.nfs.path | quote }}
          resources:
            {{- include "nfs-storage.resources" .Values.provisioner.resources | nindent 12 }}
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
            # The provisioner knows no other place.
            - name: export
              mountPath: /persistentvolumes
        {{- range $.Values.provisioner.pod.sidecars }}
        {{- set (omit . "securityContext") "securityContext" (default $containerSecurity .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        - name: export
          persistentVolumeClaim:
            claimName: {{ $name }}
