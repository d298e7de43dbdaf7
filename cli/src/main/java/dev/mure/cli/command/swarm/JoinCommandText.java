package dev.mure.cli.command.swarm;

import dev.mure.v1.GetJoinTokenResponse;

/** Builds the command with which another host joins the cluster. */
final class JoinCommandText {

    private JoinCommandText() {}

    /** Returns the command for hosts that have the package installed. */
    static String byService(GetJoinTokenResponse answer) {
        return "mure swarm join --token " + answer.getToken() + ' ' + address(answer);
    }

    /** Returns the command for any host, which is then a node for as long as the process runs. */
    static String byProcess(GetJoinTokenResponse answer, String role) {
        return (role.equals("worker") ? "mure agent --runtime docker" : "mure manager") + " --join " + address(answer)
                + " --token " + answer.getToken();
    }

    private static String address(GetJoinTokenResponse answer) {
        return answer.getManagerAddressesCount() > 0 ? answer.getManagerAddresses(0) : "HOST:PORT";
    }
}
