/**
 * The rule that tells until when a server may accept writes. It uses no other part of a service.
 * See docs/safety.md.
 */
@NullMarked
package dev.mpp.core.service.writability;

import org.jspecify.annotations.NullMarked;
