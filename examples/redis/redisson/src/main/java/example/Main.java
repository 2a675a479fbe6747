package example;

import static java.lang.System.getenv;

import java.util.UUID;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.client.RedisException;
import org.redisson.config.Config;

/** Writes five keys per second with Redisson. The argument is standalone, sentinel or cluster. */
public class Main {
  static RedissonClient connect(String topology) {
    var config = new Config().setUsername(getenv("REDIS_username")).setPassword(getenv("REDIS_password"));
    String scheme = Boolean.parseBoolean(getenv("REDIS_tls")) ? "rediss://" : "redis://";
    String address = scheme + getenv("REDIS_host") + ":" + getenv("REDIS_port");
    switch (topology) {
      case "cluster" -> config.useClusterServers().addNodeAddress(address);
      case "sentinel" -> config.useSentinelServers().setMasterName(getenv("REDIS_masterName"))
          .setSentinelUsername(getenv("REDIS_username")).setSentinelPassword(getenv("REDIS_password"))
          .addSentinelAddress((scheme + getenv("REDIS_sentinels").replace(",", "," + scheme)).split(","));
      default -> config.useSingleServer().setAddress(address);
    }
    return Redisson.create(config);
  }

  public static void main(String[] args) throws InterruptedException {
    RedissonClient redis = connect(args[0]);
    while (true) {
      String key = "shop:" + UUID.randomUUID();
      try {
        redis.getBucket(key).set("ordered");
        System.out.println("acknowledged " + key);
      } catch (RedisException error) {
        System.out.println("failed " + error);
      }
      Thread.sleep(200);
    }
  }
}
