/**
 * The facts about one service that a snapshot proves, from which the other status packages start.
 */
@NullMarked
package dev.mpp.view.status.evidence;

import org.jspecify.annotations.NullMarked;
