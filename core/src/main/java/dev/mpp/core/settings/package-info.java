/** The immutable settings with which a site's controller runs. */
@NullMarked
package dev.mpp.core.settings;

import org.jspecify.annotations.NullMarked;
