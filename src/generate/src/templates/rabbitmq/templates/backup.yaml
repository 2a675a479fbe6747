{{/* The Jobs that back up and restore metadata. */}}
<% from "shared/backup" import backup_objects %>
<< backup_objects() >>
