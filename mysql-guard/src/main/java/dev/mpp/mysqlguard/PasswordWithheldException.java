package dev.mpp.mysqlguard;

import com.mysql.cj.exceptions.CJException;

/** Indicates that a server requested the cleartext password and MPP refused to send it. */
public final class PasswordWithheldException extends Exception {
  private static final long serialVersionUID = 1;

  private final boolean encrypted;

  private PasswordWithheldException(boolean encrypted, String remedy) {
    super(remedy);
    this.encrypted = encrypted;
  }

  /**
   * Wraps a new instance in a driver exception, because the driver preserves the causes of only its
   * own exceptions.
   *
   * @param encrypted whether TLS was active and only verification of the server was missing
   * @param remedy how to make the server trusted
   */
  static CJException asDriverException(boolean encrypted, String remedy) {
    return new CJException(remedy, new PasswordWithheldException(encrypted, remedy));
  }

  public boolean isEncrypted() {
    return encrypted;
  }
}
