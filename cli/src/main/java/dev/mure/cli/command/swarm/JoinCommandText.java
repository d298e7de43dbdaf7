package dev.mure.cli.command.swarm;

import dev.mure.v1.GetJoinTokenResponse;

/** Builds the command with which another host joins the cluster. */
final class JoinCommandText {

    private JoinCommandText() {}

    /** Returns the command for hosts that have the package installed. */
    static String forPackage(GetJoinTokenResponse response) {
        return "mure swarm join --token " + response.getToken() + ' ' + address(response);
    }

    /** Returns the command for any host, which is then a node for as long as the process runs. */
    static String forProcess(GetJoinTokenResponse response, String role) {
        return (role.equals("worker") ? "mure agent --runtime docker" : "mure manager") + " --join " + address(response)
                + " --token " + response.getToken();
    }

    private static String address(GetJoinTokenResponse response) {
        return response.getManagerAddressesCount() > 0 ? response.getManagerAddresses(0) : "HOST:PORT";
    }
}
