package dev.mure.node.registry;

/**
 * A stored registry login. Its string form never includes secrets.
 *
 * @param username empty if a token is used
 * @param password empty if a token is used
 * @param identityToken used instead of a password; empty if there is none
 */
public record StoredLogin(String username, String password, String identityToken) {

    boolean isEmpty() {
        return password.isEmpty() && identityToken.isEmpty();
    }

    @Override
    public String toString() {
        return identityToken.isEmpty() ? "login of " + username : "login with a token";
    }
}
