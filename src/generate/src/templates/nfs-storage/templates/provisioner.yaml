{{/* The program that makes a directory for each claim: a PodDisruptionBudget and a Deployment. Of several pods one works, which the
     lock tells. */}}
<% from "shared/macros" import metadata, container_security, pod_start, affinity %>
<% from "shared/pods" import init_containers, sidecars %>
{{- $name := include "nfs-storage.fullName" . }}
apiVersion: policy/v1
kind: PodDisruptionBudget
<< metadata("{{ $name }}", "provisioner") >>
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
<< metadata("{{ $name }}", "provisioner") >>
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
<< pod_start("provisioner", "provisioner", "int .Values.provisioner.runAsUser", "int .Values.provisioner.runAsGroup", token="true", keeps_ids="(or (ne (int .Values.provisioner.runAsUser) 65534) (ne (int .Values.provisioner.runAsGroup) 65534))") >>
<< affinity("provisioner", ["midships/component: provisioner"]) >>
<< init_containers("provisioner") >>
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
<< container_security(10) >>
          volumeMounts:
            # The provisioner knows no other place.
            - name: export
              mountPath: /persistentvolumes
<< sidecars("provisioner") >>
      volumes:
        - name: export
          persistentVolumeClaim:
            claimName: {{ $name }}
