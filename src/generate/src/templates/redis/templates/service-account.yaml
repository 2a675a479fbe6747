{{/* The account of the server: without a token, since it never calls Kubernetes. */}}
<% from "shared/pods" import server_accounts %>
<< server_accounts() >>
