/** The Control API at the managers' Unix sockets, which faults in the network, clocks or certificates do not affect. */
@NullMarked
package dev.mure.lab.control;

import org.jspecify.annotations.NullMarked;
