package example;

import static java.lang.System.getenv;

import java.util.Arrays;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisException;

/** Writes five keys per second with Jedis. The argument is standalone, sentinel or cluster. */
public class Main {
  static UnifiedJedis connect(String topology) {
    var config = DefaultJedisClientConfig.builder().user(getenv("REDIS_username")).password(getenv("REDIS_password"))
        .ssl(Boolean.parseBoolean(getenv("REDIS_tls"))).build();
    var address = HostAndPort.from(getenv("REDIS_host") + ":" + getenv("REDIS_port"));
    return switch (topology) {
      case "cluster" -> RedisClusterClient.builder().nodes(Set.of(address)).clientConfig(config).build();
      case "sentinel" -> RedisSentinelClient.builder().masterName(getenv("REDIS_masterName"))
          .sentinels(Arrays.stream(getenv("REDIS_sentinels").split(",")).map(HostAndPort::from).collect(Collectors.toSet()))
          .sentinelClientConfig(config).clientConfig(config).build();
      default -> RedisClient.builder().hostAndPort(address).clientConfig(config).build();
    };
  }

  public static void main(String[] args) throws InterruptedException {
    UnifiedJedis redis = connect(args[0]);
    while (true) {
      String key = "shop:" + UUID.randomUUID();
      try {
        redis.set(key, "ordered");
        System.out.println("acknowledged " + key);
      } catch (JedisException error) {
        System.out.println("failed " + error);
      }
      Thread.sleep(200);
    }
  }
}
