// Messages that stay with a broker for a minute before a group has them, where no lag of their topic shows them.
package midships.load;

import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** Sends some messages with a level of delay, with a time, as halves of transactions, or to be given back once. */
final class Detours implements TransactionListener {
    /** The levels of delay of one minute: of brokers, and of who gives back what it got by POP. */
    static final int LEVEL = 5;
    static final int LEVEL_OF_POP = 2;
    private static final long MILLISECONDS = 60_000;
    /** Of so many messages one takes each detour: a prime, so that all queues get each kind. */
    private static final int EVERY = 101;
    private static final String GIVEN_BACK = "given-back";

    private final AtomicInteger sent = new AtomicInteger();

    /** Sends a message, by a detour if it is its turn. */
    SendResult send(TransactionMQProducer producer, Message message) throws Exception {
        switch (sent.getAndIncrement() % EVERY) {
            case 0:
                return producer.sendMessageInTransaction(message, null);
            case 1:
                message.setDelayTimeLevel(LEVEL);
                break;
            case 2:
                message.setDelayTimeMs(MILLISECONDS);
                break;
            case 3:
                message.setTags(GIVEN_BACK);
                break;
            default:
        }
        return producer.send(message);
    }

    /** Whether a consumer gives a message back, so that it is tried again. */
    static boolean isGivenBack(MessageExt message) {
        return GIVEN_BACK.equals(message.getTags()) && message.getReconsumeTimes() == 0;
    }

    @Override
    public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
        return LocalTransactionState.UNKNOW;
    }

    @Override
    public LocalTransactionState checkLocalTransaction(MessageExt message) {
        boolean due = System.currentTimeMillis() - message.getBornTimestamp() >= MILLISECONDS;
        return due ? LocalTransactionState.COMMIT_MESSAGE : LocalTransactionState.UNKNOW;
    }
}
