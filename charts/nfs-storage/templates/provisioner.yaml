{{- include "nfs-storage@0.8.0.prepare" . -}}
{{/* The program that makes a directory for each claim: a PodDisruptionBudget and a Deployment. Of several pods one works, which the
     lock tells. */}}
{{- $name := include "nfs-storage@0.8.0.fullName" . }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "nfs-storage@0.8.0.metadata" (merge (dict "component" "provisioner" "name" $name) $) | nindent 2 }}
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
  {{- include "nfs-storage@0.8.0.metadata" (merge (dict "component" "provisioner" "name" $name) $) | nindent 2 }}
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
        {{- include "nfs-storage@0.8.0.podLabels" . | nindent 8 }}
        midships/component: provisioner
        {{- with .Values.provisioner.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.provisioner.pod.annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "nfs-storage@0.8.0.podAccountAndNodes" (merge (dict "hasToken" true "pod" $.Values.provisioner.pod) $) }}
      {{- include "nfs-storage@0.8.0.topologySpread" (merge (dict "constraints" $.Values.provisioner.pod.topologySpread "peers" (list "midships/component: provisioner")) $) }}
      {{- $security := dict "root" $ "overrides" $.Values.provisioner.pod "user" (int .Values.provisioner.runAsUser)
          "group" (int .Values.provisioner.runAsGroup) "hasVolumes" true
          "keepsIds" (or (ne (int .Values.provisioner.runAsUser) 65534) (ne (int .Values.provisioner.runAsGroup) 65534)) }}
      {{- include "nfs-storage@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "nfs-storage@0.8.0.podSecurityContext" $security | nindent 8 }}
      {{- include "nfs-storage@0.8.0.affinity" (merge (dict "peers" "midships/component: provisioner" "pod" $.Values.provisioner.pod) $) }}
      {{- if $.Values.provisioner.pod.initContainers }}
      initContainers:
      {{- end }}
        {{- range $.Values.provisioner.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      containers:
        - name: provisioner
          image: {{ include "nfs-storage@0.8.0.image" (dict "root" . "image" .Values.provisioner.image) | quote }}
          imagePullPolicy: {{ .Values.provisioner.image.pullPolicy }}
          env:
            - name: PROVISIONER_NAME
              value: {{ include "nfs-storage@0.8.0.provisionerName" . | quote }}
            - name: NFS_SERVER
              value: {{ .Values.nfs.server | quote }}
            - name: NFS_PATH
              value: {{ .Values.nfs.path | quote }}
          resources:
            {{- include "nfs-storage@0.8.0.resources" .Values.provisioner.resources | nindent 12 }}
          securityContext:
            {{- include "nfs-storage@0.8.0.containerSecurityContext" $security | nindent 12 }}
          volumeMounts:
            # The provisioner knows no other place.
            - name: export
              mountPath: /persistentvolumes
        {{- range $.Values.provisioner.pod.sidecars }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        - name: export
          persistentVolumeClaim:
            claimName: {{ $name }}
