{{/* The account of name servers and brokers: without a token, since they never call Kubernetes. */}}
<% from "shared/pods" import server_accounts %>
<< server_accounts() >>
