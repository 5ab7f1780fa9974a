package dev.mpp.node.admin;

import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;

/** Opens administrator sessions on one server. */
public interface AdminSessionFactory {
  ServerSession open() throws IOException;
}
