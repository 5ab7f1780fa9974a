/**
 * Onboarding tests: an operator introduces MPP to a running source and replica, following
 * docs/getting-started/install.md or deviating from it.
 */
@NullMarked
package dev.mpp.chaos.onboarding;

import org.jspecify.annotations.NullMarked;
