package dev.mure.agent.network;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the input chains of foreign nftables tables. Each chain that drops by default gets a rule that accepts
 * packets with Mure's mark.
 */
final class InputChains {

    private static final Logger log = LoggerFactory.getLogger(InputChains.class);

    private static final Pattern TABLE = Pattern.compile("table (\\S+ \\S+) \\{");
    private static final Pattern CHAIN = Pattern.compile("\\s+chain (\\S+) \\{");
    private static final Pattern INPUT_HOOK = Pattern.compile("\\s+type filter hook input .*");
    /** Matches a chain that drops by its policy or by its last rule. */
    private static final Pattern DROPS_BY_DEFAULT =
            Pattern.compile("policy drop;|\\n\\s+(counter packets \\d+ bytes \\d+ )?(drop|reject)[^\\n]*\\n\\s*}");
    /**
     * Chains to skip: those of {@code iptables}, which must manage its own rules; those of firewalld, which allows no
     * foreign rules; Mure's own; and those of other families.
     */
    private static final Pattern EXCLUDED =
            Pattern.compile("ip filter INPUT|\\S+ (firewalld|mure|mure_ports) \\S+|(ip6|bridge|arp) .*");

    private static final String COMMENT = "comment \"names for containers, by Mure\"";
    private static final Pattern OWN_RULE = Pattern.compile(COMMENT + " # handle (\\d+)");

    private final CommandRunner commands;
    private final Set<String> failedChains = new HashSet<>();

    InputChains(CommandRunner commands) {
        this.commands = commands;
    }

    /** Adds the accept rule to each chain that needs it and lacks it. */
    void addAcceptRules() throws IOException, InterruptedException {
        for (String chain : listChains()) {
            try {
                addAcceptRules(chain);
            } catch (IOException e) {
                if (failedChains.add(chain)) {
                    log.warn("Containers might not reach this node's DNS server: {}", e.getMessage());
                }
            }
        }
    }

    private void addAcceptRules(String chain) throws IOException, InterruptedException {
        String rules = listRules(chain);
        if (DROPS_BY_DEFAULT.matcher(rules).find() && !rules.contains(COMMENT)) {
            run("insert rule " + chain + " meta mark & " + MarkRule.MARK + " == " + MarkRule.MARK + " accept "
                    + COMMENT);
            log.info("Added a rule to nftables chain {} to allow DNS queries from containers", chain);
        }
    }

    void removeAcceptRules() throws IOException, InterruptedException {
        for (String chain : listChains()) {
            Matcher mureRule = OWN_RULE.matcher(listRules(chain));
            while (mureRule.find()) {
                run("delete rule " + chain + " handle " + mureRule.group(1));
            }
        }
    }

    private List<String> listChains() throws IOException, InterruptedException {
        return parse(commands.run("nft", "list", "chains"));
    }

    /** Returns the input chains, each as its family, table and name. */
    static List<String> parse(String text) {
        List<String> chains = new ArrayList<>();
        String table = "";
        String chain = "";
        for (String line : text.split("\n", -1)) {
            Matcher tableMatch = TABLE.matcher(line);
            Matcher chainMatch = CHAIN.matcher(line);
            if (tableMatch.matches()) {
                table = tableMatch.group(1);
            } else if (chainMatch.matches()) {
                chain = table + " " + chainMatch.group(1);
            } else if (INPUT_HOOK.matcher(line).matches() && !EXCLUDED.matcher(chain).matches()) {
                chains.add(chain);
            }
        }
        return chains;
    }

    private String listRules(String chain) throws IOException, InterruptedException {
        return commands.run("list chain " + chain, List.of("nft", "-a", "-f", "-"));
    }

    private void run(String change) throws IOException, InterruptedException {
        String _ = commands.run(change, List.of("nft", "-f", "-"));
    }
}
