/**
 * Hardened logins to MySQL and MariaDB servers that may be malicious or faulty. Controls which
 * servers receive a password and limits their responses. Used by probes, the daemon and commands.
 */
@NullMarked
package dev.mpp.mysqlguard;

import org.jspecify.annotations.NullMarked;
