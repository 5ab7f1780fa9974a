/** The verdict of {@code mpp status}: its level, its cause and the action to take. */
@NullMarked
package dev.mpp.view.status.verdict;

import org.jspecify.annotations.NullMarked;
