/**
 * Tracks the commands that a service has sent to its servers, and delivers each result to its
 * sender.
 */
@NullMarked
package dev.mpp.core.service.command;

import org.jspecify.annotations.NullMarked;
