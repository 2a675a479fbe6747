package example;

import java.util.UUID;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Writes five keys per second with Spring Data Redis and Lettuce. The argument is a profile: standalone, sentinel or cluster. */
@SpringBootApplication
public class Main {
  public static void main(String[] args) throws InterruptedException {
    var redis = SpringApplication.run(Main.class, "--spring.profiles.active=" + args[0]).getBean(StringRedisTemplate.class);
    while (true) {
      String key = "shop:" + UUID.randomUUID();
      try {
        redis.opsForValue().set(key, "ordered");
        System.out.println("acknowledged " + key);
      } catch (DataAccessException error) {
        System.out.println("failed " + error.getMostSpecificCause());
      }
      Thread.sleep(200);
    }
  }
}
