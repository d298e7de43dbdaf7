/** The Control API at the managers' own sockets, which answer whatever was done to the network, the clocks or the certificates. */
@NullMarked
package dev.mure.lab.control;

import org.jspecify.annotations.NullMarked;
