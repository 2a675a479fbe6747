{{/* The account of name servers and brokers: without a token, since they never call Kubernetes. */}}
<% from "shared/pods" import service_account %>
<< service_account('{{ include "rocketmq.fullName" $ }}') >>
