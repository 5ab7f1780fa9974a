/** The chaos lab: test deployments, the catalog of {@link ChaosCases}, and their runner. */
@NullMarked
package dev.mpp.chaos.lab;

import org.jspecify.annotations.NullMarked;
