// Translates the server's descriptions of what a field's schema allows.

/** @type {Record<string, string>} */
const FORMATS = {
  "a list": "列表",
  "a mapping": "映射",
  "a string": "文本",
  "a number": "数字",
  "an integer": "整数",
  "true or false": "true 或 false",
  "a string or a mapping": "文本或映射",
  "other keys": "其他键名",
  "cores such as 0.5, millicores such as 500m, or empty": "核数（如 0.5）、毫核数（如 500m），或留空",
  "cores such as 0.5, or millicores such as 500m": "核数（如 0.5）或毫核数（如 500m）",
  "a quantity such as 512Mi, 1.5Gi or 2G": "容量，如 512Mi、1.5Gi 或 2G",
  "a quantity such as 512Mi, 1.5Gi or 2G, or 0": "容量，如 512Mi、1.5Gi、2G 或 0",
  "a quantity such as 1 or 2Gi": "数量，如 1 或 2Gi",
  "ephemeral-storage, hugepages-SIZE or DOMAIN/NAME": "ephemeral-storage、hugepages-大小，或“域名/名称”",
  "lower-case letters, digits and dashes; RELEASE/FULLNAME if its names are overridden": "小写字母、数字和连字符；名称被覆盖时写作“Release/完整名称”",
  "a Kubernetes object, or a template that renders one": "Kubernetes 对象，或能渲染出对象的模板",
  "letters, digits, dashes, underscores and percent signs": "字母、数字、连字符、下划线和百分号",
  "letters, digits, underscores and dots, beginning with a letter": "字母、数字、下划线和点，以字母开头",
  "a name of at most 63 letters, digits, dashes, underscores and dots, with an optional DNS prefix and slash": "最多 63 个字母、数字、连字符、下划线或点，可带 DNS 前缀和斜杠",
  "letters and digits, beginning with a lower-case letter": "字母和数字，以小写字母开头",
  "lower-case letters, digits and dashes, beginning with a letter": "小写字母、数字和连字符，以字母开头",
  "letters, digits, dashes and underscores": "字母、数字、连字符和下划线",
  "letters, digits, dashes, underscores and dots": "字母、数字、连字符、下划线和点",
  "a single-line string": "单行文本",
  "at most 63 letters, digits, dashes, underscores and dots": "最多 63 个字母、数字、连字符、下划线或点",
  "letters and digits, starting with a capital letter": "字母和数字，以大写字母开头",
  "a lower-case DNS name, which may start with `*.`, or an IPv4 address": "小写的 DNS 名称（可以 `*.` 开头）或 IPv4 地址",
  "a name in lower-case letters, digits, dashes and dots": "由小写字母、数字、连字符和点组成的名称",
  "a name in lower-case letters, digits, dashes and dots, \"-\"": "由小写字母、数字、连字符和点组成的名称，或“-”",
  "an absolute path": "绝对路径",
  "lower-case letters, digits, dashes and dots": "小写字母、数字、连字符和点",
  "lower-case letters, digits and dashes": "小写字母、数字和连字符",
  "a repository such as registry.example:5000/library/redis": "镜像仓库，如 registry.example:5000/library/redis",
  "a repository such as registry.example:5000/apache/rocketmq": "镜像仓库，如 registry.example:5000/apache/rocketmq",
  "a tag with an optional @sha256: digest": "镜像标签，可附加 @sha256: 摘要",
  "any of the flags K, E, g, $, l, s, h, z, x, e, t and A": "K、E、g、$、l、s、h、z、x、e、t、A 中的任意标志",
  "a duration such as 30s, 10m or 1h30m": "时长，如 30s、10m 或 1h30m",
  "letters, digits and underscores, beginning with a letter": "字母、数字和下划线，以字母开头",
  "a URL or path without spaces or a fragment": "不含空格和片段的 URL 或路径",
  "a cron schedule such as \"*/5 * * * *\" (minute 0-59, hour 0-23, day 1-31, month 1-12, weekday 0-6) or a macro such as @hourly": "cron 表达式，如 */5 * * * *（分、时、日、月、星期），或 @hourly 等宏",
  "a cron schedule such as \"0 2 * * *\", a macro such as @daily": "cron 表达式（如 0 2 * * *）或 @daily 等宏",
  "a JVM option without spaces, such as -Dname=value": "不含空格的 JVM 选项，如 -Dname=value",
  "letters, digits, _, -, | and %, not starting with %": "字母、数字、_、-、| 和 %，不能以 % 开头",
  "latest, or a backup ID such as 20260131T020000Z-3fa9c1": "latest，或备份 ID（如 20260131T020000Z-3fa9c1）",
  "an age public key, which starts with age1": "以 age1 开头的 age 公钥",
  "NAMESPACE/FULLNAME such as shop/orders-redis": "“命名空间/完整名称”，如 shop/orders-redis",
  "a time with a zone, such as 2026-01-31T14:02:30Z": "带时区的时间，如 2026-01-31T14:02:30Z",
  "a URL such as https://s3.example:9000": "URL，如 https://s3.example:9000",
  "a relative path such as backups/daily": "相对路径，如 backups/daily",
  "a registry such as registry.example:5000/mirror": "Registry 地址，如 registry.example:5000/mirror",
  "a name with an optional DNS prefix and slash": "名称，可带 DNS 前缀和斜杠",
  "a CIDR such as 10.0.0.0/16 or 192.0.2.7/32": "CIDR，如 10.0.0.0/16 或 192.0.2.7/32",
  "a host name or IP address": "主机名或 IP 地址",
  "a host name or IP address without scheme, port or path": "主机名或 IP 地址，不含协议、端口和路径",
  "an absolute path with no segment that starts with a dot": "绝对路径，各段不能以点开头",
  "an option such as hard or nfsvers=4.1": "挂载选项，如 hard 或 nfsvers=4.1",
  "${.PVC.namespace}, one of / _ and ., and ${.PVC.name}, optionally after fixed directories": "用 /、_ 或点连接的 ${.PVC.namespace} 和 ${.PVC.name}，前面可加固定目录",
  "host:port with a port from 1 to 65535": "“主机:端口”，端口为 1 到 65535",
  "a URL path such as `/console`": "URL 路径，如 `/console`",
  "an origin such as https://console.example.org, without a path": "不含路径的源，如 https://console.example.org",
  "a URL such as http://prometheus:9090 without credentials or query": "不含凭据和查询参数的 URL，如 http://prometheus:9090",
  "an HTTP header name of letters, digits and dashes": "由字母、数字和连字符组成的 HTTP 头名称",
  "letters, digits and . _ @ : -, starting with a letter or digit": "字母、数字和 . _ @ : -，以字母或数字开头",
  "an HTTPS URL such as https://api.example.org:6443, without credentials or query": "不含凭据和查询参数的 HTTPS URL，如 https://api.example.org:6443",
  "PEM certificates or a kubeconfig's certificate-authority-data, without a private key": "PEM 证书或 kubeconfig 中的 certificate-authority-data，不含私钥",
  "a name of letters, digits and the characters _ . @ -": "由字母、数字和 _ . @ - 组成的名称",
  "one line of ACL rules without quotes or backslashes": "一行 ACL 规则，不含引号和反斜杠",
  "an absolute path, optionally followed by arguments": "绝对路径，其后可带参数",
  "one command name, such as FLUSHALL": "一个命令名，如 FLUSHALL",
  "a DNS name or an IP address, without a scheme, port or brackets": "DNS 名称或 IP 地址，不含协议、端口和方括号",
  "a rabbitmq.conf key such as log.console.level": "rabbitmq.conf 的配置项，如 log.console.level",
  "a URL path such as /rabbitmq": "URL 路径，如 /rabbitmq",
  "a URL without credentials, such as http://old-rabbitmq-headless:15672": "不含凭据的 URL，如 http://old-rabbitmq-headless:15672",
  "a URL without credentials or virtual host, such as amqp://old:5672": "不含凭据和虚拟主机的 URL，如 amqp://old:5672",
  "a plugin name such as rabbitmq_mqtt": "插件名，如 rabbitmq_mqtt",
  "a non-empty name on one line, without surrounding spaces": "非空的单行名称，首尾不能有空格",
  "a regular expression such as .* or ^orders": "正则表达式，如 .* 或 ^orders",
  "letters, digits and underscores, not beginning with a digit": "字母、数字和下划线，不能以数字开头",
  "a namespace name, or *": "命名空间名称，或 *",
  "letters, digits, dashes, underscores and dots, beginning with a letter or digit": "字母、数字、连字符、下划线和点，以字母或数字开头",
  "a name, a prefix followed by *, or *": "名称、以 * 结尾的前缀，或 *",
};

/** @type {[RegExp, string][]} */
const BOUNDS = [
  [/^(-?\d+) to (\d+)$/, "$1 到 $2"],
  [/^(?:keys of )?at most (\d+) characters$/, "最多 $1 个字符"],
  [/^at most (\d+) entries$/, "最多 $1 项"],
  [/^at least (\S+)$/, "至少 $1"],
];

/** The Chinese text. A list of choices stays as it is, and any other unknown text gives none. @type {(allowed: string) => string} */
export function chineseFormat(allowed) {
  const text = allowed.replace(/^keys of the form: /, "");
  const filled = text.replace(/^empty, or |[,;] or empty$/, "");
  const bound = BOUNDS.find(([pattern]) => pattern.test(text));
  if (bound) {
    return text.replace(...bound);
  }
  if (FORMATS[text] || FORMATS[filled]) {
    return FORMATS[text] ?? `${FORMATS[filled]}，或留空`;
  }
  return /[a-z] [a-z]{2}/.test(text) ? "" : text.replace(/\bempty\b/, "留空");
}
