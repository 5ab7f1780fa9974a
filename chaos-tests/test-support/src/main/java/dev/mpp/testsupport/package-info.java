/** Settings and reports shared by the tests of all modules. Not part of a distribution. */
@NullMarked
package dev.mpp.testsupport;

import org.jspecify.annotations.NullMarked;
