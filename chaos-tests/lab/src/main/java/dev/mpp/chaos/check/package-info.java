/**
 * Independent checkers that turn client histories into measurements and violations. They share no
 * code with MPP and read no clock. Instants are {@link System#nanoTime} values of one process
 * unless stated otherwise.
 */
@NullMarked
package dev.mpp.chaos.check;

import org.jspecify.annotations.NullMarked;
