/** Formatting, sanitizing and hashing of text. The command line uses it too. */
@NullMarked
package dev.mpp.core.text;

import org.jspecify.annotations.NullMarked;
