package dev.mure.agent.network;

import dev.mure.node.firewall.ChainName;
import dev.mure.node.firewall.NftListing;
import dev.mure.node.firewall.NftListing.Chain;
import dev.mure.node.firewall.NftListing.Rule;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the input chains of foreign nftables tables. Each chain that drops by default gets a rule that accepts
 * packets with Mure's mark.
 */
final class InputChains {

    private static final Logger log = LoggerFactory.getLogger(InputChains.class);

    /**
     * Chains to skip: those of {@code iptables}, which must manage its own rules; those of firewalld, which allows no
     * foreign rules; Mure's own; and those of other families.
     */
    private static final Pattern EXCLUDED =
            Pattern.compile("ip filter INPUT|\\S+ (firewalld|mure|mure_ports) \\S+|(ip6|bridge|arp) .*");

    private static final String COMMENT = "names for containers, by Mure";

    private final CommandRunner commands;
    private final Set<ChainName> failedChains = new HashSet<>();

    InputChains(CommandRunner commands) {
        this.commands = commands;
    }

    /**
     * Adds the accept rule to each chain that needs it and lacks it.
     *
     * @param chains all chains of the host
     */
    void addAcceptRules(List<Chain> chains) throws InterruptedException {
        for (Chain chain : inputChains(chains)) {
            try {
                addAcceptRule(chain);
            } catch (IOException e) {
                if (failedChains.add(chain.name())) {
                    log.warn("Containers might not reach this node's DNS server: {}", e.getMessage());
                }
            }
        }
    }

    private void addAcceptRule(Chain chain) throws IOException, InterruptedException {
        List<Rule> rules = rulesOf(chain.name());
        boolean dropsByDefault = chain.policy().equals("drop") || (!rules.isEmpty() && rules.getLast().dropsAll());
        if (dropsByDefault && rules.stream().map(Rule::comment).noneMatch(COMMENT::equals)) {
            run("insert rule " + chain.name() + " meta mark & " + MarkRule.MARK + " == " + MarkRule.MARK
                    + " accept comment \"" + COMMENT + '"');
            log.info("Added a rule to nftables chain {} to allow DNS queries from containers", chain.name());
        }
    }

    void removeAcceptRules(List<Chain> chains) throws IOException, InterruptedException {
        for (Chain chain : inputChains(chains)) {
            for (Rule rule : rulesOf(chain.name())) {
                if (rule.comment().equals(COMMENT)) {
                    run("delete rule " + chain.name() + " handle " + rule.handle());
                }
            }
        }
    }

    private static List<Chain> inputChains(List<Chain> chains) {
        return chains.stream().filter(chain -> chain.type().equals("filter") && chain.hook().equals("input")
                && !EXCLUDED.matcher(chain.name().toString()).matches()).toList();
    }

    private List<Rule> rulesOf(ChainName chain) throws IOException, InterruptedException {
        return NftListing.read(commands::run, "--terse", "list", "chain", chain.family(), chain.table(), chain.name())
                .rules();
    }

    private void run(String change) throws IOException, InterruptedException {
        String _ = commands.run(change, List.of("nft", "-f", "-"));
    }
}
