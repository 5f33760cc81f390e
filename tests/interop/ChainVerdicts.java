import java.io.File;
import java.io.FileInputStream;
import java.io.InputStream;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * For each subdirectory of the argument, prints its name and whether the trust manager that Kafka and ZooKeeper use
 * accepts chain.pem, given trust.pem: from a client, and from a server.
 */
public class ChainVerdicts {
    public static void main(String[] args) throws Exception {
        for (File cell : new File(args[0]).listFiles(File::isDirectory)) {
            KeyStore store = KeyStore.getInstance("JKS");
            store.load(null, null);
            for (X509Certificate trusted : read(new File(cell, "trust.pem"))) {
                store.setCertificateEntry("ca" + store.size(), trusted);
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(store);
            X509TrustManager manager = (X509TrustManager) factory.getTrustManagers()[0];
            X509Certificate[] chain = read(new File(cell, "chain.pem"));
            System.out.printf("%s %b %b%n",
                cell.getName(), accepts(manager, chain, true), accepts(manager, chain, false));
        }
    }

    static boolean accepts(X509TrustManager manager, X509Certificate[] chain, boolean fromClient) {
        try {
            if (fromClient) {
                manager.checkClientTrusted(chain, "EC");
            } else {
                manager.checkServerTrusted(chain, "ECDHE_ECDSA");
            }
            return true;
        } catch (CertificateException e) {
            return false;
        }
    }

    static X509Certificate[] read(File file) throws Exception {
        try (InputStream in = new FileInputStream(file)) {
            return CertificateFactory.getInstance("X.509").generateCertificates(in).toArray(new X509Certificate[0]);
        }
    }
}
