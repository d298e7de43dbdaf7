package dev.mure.cli.command.swarm;

import dev.mure.v1.GetJoinTokenResponse;

/** The command with which another machine joins. */
final class JoinCommandText {

    private JoinCommandText() {}

    /** On machines that have the package. */
    static String byService(GetJoinTokenResponse answer) {
        return "mure swarm join --token " + answer.getToken() + ' ' + address(answer);
    }

    /** On any machine, for as long as the process runs. */
    static String byProcess(GetJoinTokenResponse answer, String role) {
        return (role.equals("worker") ? "mure agent --runtime docker" : "mure manager") + " --join " + address(answer)
                + " --token " + answer.getToken();
    }

    private static String address(GetJoinTokenResponse answer) {
        return answer.getManagerAddressesCount() > 0 ? answer.getManagerAddresses(0) : "HOST:PORT";
    }
}
