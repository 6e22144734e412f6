// Takes the locks of Apache Curator, as the lines of its standard input say:
//
//   take NAME KIND PATH    a thread waits for the lock, and the file NAME.held exists while it has it
//   release NAME           that thread releases it
//   count NAME KIND PATH   a thread adds 1 to the file "counter" under the lock, again and again until
//                          the file "stop" exists. Then it writes the number of its turns to NAME.turns
//
// KIND is mutex, write or read. The only argument is the connect string.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.retry.RetryOneTime;

public class CuratorLocks {
    static InterProcessMutex lockOf(CuratorFramework client, String kind, String path) {
        return switch (kind) {
            case "mutex" -> new InterProcessMutex(client, path);
            case "write" -> new InterProcessReadWriteLock(client, path).writeLock();
            case "read" -> new InterProcessReadWriteLock(client, path).readLock();
            default -> throw new IllegalArgumentException(kind);
        };
    }

    static Void take(InterProcessMutex lock, String name, Semaphore release) throws Exception {
        lock.acquire();
        Path held = Files.createFile(Path.of(name + ".held"));
        release.acquire();
        Files.delete(held);
        lock.release();
        return null;
    }

    static Void count(InterProcessMutex lock, String name) throws Exception {
        Path counter = Path.of("counter");
        int turns = 0;
        for (; !Files.exists(Path.of("stop")); turns++) {
            lock.acquire();
            try {
                int value = Integer.parseInt(Files.readString(counter).strip());
                Files.writeString(counter, (value + 1) + "\n");
            } finally {
                lock.release();
            }
        }
        Files.writeString(Path.of(name + ".turns"), turns + "\n");
        return null;
    }

    static void start(Callable<Void> task) {
        new Thread(() -> {
            try {
                task.call();
            } catch (Exception error) {
                error.printStackTrace();
            }
        }).start();
    }

    public static void main(String[] arguments) throws Exception {
        var client = CuratorFrameworkFactory.newClient(arguments[0], new RetryOneTime(100));
        var releases = new HashMap<String, Semaphore>();
        var input = new BufferedReader(new InputStreamReader(System.in));
        client.start();
        client.blockUntilConnected();
        System.out.println("connected");
        for (String line; (line = input.readLine()) != null;) {
            String[] words = line.split(" ");
            Semaphore release = releases.computeIfAbsent(words[1], name -> new Semaphore(0));
            switch (words[0]) {
                case "take" -> start(() -> take(lockOf(client, words[2], words[3]), words[1], release));
                case "count" -> start(() -> count(lockOf(client, words[2], words[3]), words[1]));
                case "release" -> release.release();
                default -> throw new IllegalArgumentException(line);
            }
        }
    }
}
