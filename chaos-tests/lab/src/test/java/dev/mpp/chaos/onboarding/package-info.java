@NullMarked
package dev.mpp.chaos.onboarding;

import org.jspecify.annotations.NullMarked;
