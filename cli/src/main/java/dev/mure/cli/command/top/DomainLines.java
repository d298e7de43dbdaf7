package dev.mure.cli.command.top;

import com.google.protobuf.Duration;
import dev.mure.cli.command.top.StyledLine.Style;
import dev.mure.cli.format.CertificateText;
import dev.mure.cli.format.VerdictText;
import dev.mure.features.ProtoTime;
import dev.mure.v1.DomainView;
import dev.mure.v1.GetTrafficResponse;
import dev.mure.v1.ListDomainsResponse;
import dev.mure.v1.RevisionTraffic;
import dev.mure.v1.TrafficVerdict;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/** Lays out the {@link DomainDetails} on a service's page. */
final class DomainLines {

    private static final String INDENT = "  ";
    private static final int LABEL_COLUMNS = 14;
    private static final int NUMBER_COLUMNS = 10;
    private static final int ERROR_COLUMNS = 15;

    private final int width;
    private final List<StyledLine> lines = new ArrayList<>();

    private DomainLines(int width) {
        this.width = width;
    }

    static List<StyledLine> of(DomainDetails details, int width) {
        DomainLines layout = new DomainLines(width);
        layout.addDomains(details.domains());
        details.traffic().ifPresent(layout::addTraffic);
        details.verdict().ifPresent(layout::addVerdict);
        return layout.lines;
    }

    private void addDomains(ListDomainsResponse response) {
        Instant now = ProtoTime.toInstant(response.getNow());
        lines.add(StyledLine.EMPTY);
        lines.add(StyledLine.of("Domains", Style.BOLD).plus(" " + response.getDomainsCount(), Style.DIM));
        for (DomainView view : response.getDomainsList()) {
            lines.add(StyledLine.of(INDENT + view.getUrl()).plus(INDENT + status(view, now), Style.DIM));
            if (view.hasProblem()) {
                String retry = view.hasNextAttempt() ? "; next attempt " + CertificateText.nextAttempt(view, now) : "";
                addWrapped(INDENT + INDENT + view.getProblem().getMessage() + retry,
                        view.hasCertificate() ? Style.WARNING : Style.ERROR);
            }
        }
    }

    private static String status(DomainView view, Instant now) {
        StringJoiner status = new StringJoiner(", ");
        if (!view.getDomain().getRedirect().isEmpty()) {
            status.add("redirects to " + view.getDomain().getRedirect());
        }
        status.add("certificate: " + CertificateText.source(view));
        if (view.hasCertificate()) {
            status.add(CertificateText.expiryWithVerb(view, now));
        }
        return status.toString();
    }

    private void addTraffic(GetTrafficResponse traffic) {
        lines.add(StyledLine.EMPTY);
        StyledLine title = StyledLine.of("Last minute", Style.BOLD);
        lines.add(traffic.getRevisionsCount() == 0
                ? title.plus(" no requests", Style.DIM)
                : row(title, heading("REQUESTS"), heading("ERRORS"), heading("P50"), heading("P90")));
        for (RevisionTraffic revision : traffic.getRevisionsList().reversed()) {
            lines.add(row(StyledLine.of(INDENT + "revision " + revision.getRevision()),
                    StyledLine.of(Long.toString(revision.getRequests())), errors(revision),
                    revision.hasLatencyP50() ? latency(revision.getLatencyP50()) : StyledLine.EMPTY,
                    revision.hasLatencyP90() ? latency(revision.getLatencyP90()) : StyledLine.EMPTY));
        }
        if (traffic.getMissingNodesCount() > 0) {
            addWrapped(INDENT + "not counted: " + String.join(", ", traffic.getMissingNodesList()), Style.DIM);
        }
    }

    private static StyledLine heading(String text) {
        return StyledLine.of(text, Style.DIM);
    }

    private static StyledLine row(StyledLine label, StyledLine requests, StyledLine errors, StyledLine p50,
            StyledLine p90) {
        return label.fit(LABEL_COLUMNS).plus(requests.alignRight(NUMBER_COLUMNS)).plus(errors.alignRight(ERROR_COLUMNS))
                .plus(p50.alignRight(NUMBER_COLUMNS)).plus(p90.alignRight(NUMBER_COLUMNS));
    }

    private static StyledLine errors(RevisionTraffic revision) {
        return revision.getErrors() == 0
                ? StyledLine.of("0")
                : StyledLine.of(revision.getErrors() + " ("
                        + TopText.percent(revision.getErrors(), revision.getRequests()) + ")", Style.ERROR);
    }

    private static StyledLine latency(Duration latency) {
        return StyledLine.of(TopText.latency(latency));
    }

    private void addVerdict(TrafficVerdict verdict) {
        lines.add(StyledLine.EMPTY);
        addWrapped("Verdict: " + VerdictText.of(verdict), switch (verdict.getOutcome()) {
            case PASSED -> Style.OK;
            case ERRORS -> Style.ERROR;
            case SLOW -> Style.WARNING;
            case NOT_JUDGED, OUTCOME_UNSPECIFIED, UNRECOGNIZED -> Style.PLAIN;
        });
    }

    private void addWrapped(String text, Style style) {
        lines.addAll(StyledLine.wrap(text, style, width));
    }
}
