// Writes five keys per second with ioredis. The argument is standalone, sentinel or cluster.
import { randomUUID } from "node:crypto";
import { argv, env } from "node:process";
import { setTimeout } from "node:timers/promises";
import { Cluster, Redis } from "ioredis";

/** @param {string} topology */
function connect(topology) {
  const { REDIS_host: host, REDIS_username: username, REDIS_password: password } = env;
  const [port, tls] = [Number(env.REDIS_port), env.REDIS_tls === "true" ? {} : undefined];
  if (topology === "cluster") {
    // Without this lookup, ioredis would verify the certificate against an IP address.
    return new Cluster([{ host, port }], { dnsLookup: (name, done) => done(null, name), redisOptions: { username, password, tls } });
  }
  if (topology === "sentinel") {
    const sentinels = String(env.REDIS_sentinels).split(",").map((one) => ({ host: one.split(":")[0], port: Number(one.split(":")[1]) }));
    const sentinelLogin = { sentinelUsername: username, sentinelPassword: password, sentinelTLS: tls, enableTLSForSentinelMode: !!tls };
    return new Redis({ name: env.REDIS_masterName, sentinels, ...sentinelLogin, username, password, tls });
  }
  return new Redis(String(env.REDIS_uri));
}

const redis = connect(argv[2]);
redis.on("error", (error) => console.error(error.message));
for (;;) {
  const key = `shop:${randomUUID()}`;
  try {
    await redis.set(key, "ordered");
    console.log("acknowledged", key);
  } catch (error) {
    console.log("failed", String(error));
  }
  await setTimeout(200);
}
