/**
 * What the two ways of keeping a server writable without its node have in common: the discovery of
 * that server at startup, and the questions that other components ask. See docs/safety.md.
 */
@NullMarked
package dev.mpp.core.service.continuity;

import org.jspecify.annotations.NullMarked;
