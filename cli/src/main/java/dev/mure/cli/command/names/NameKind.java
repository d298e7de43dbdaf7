package dev.mure.cli.command.names;

import dev.mure.cli.connect.ControlClient;
import dev.mure.v1.FileKind;
import dev.mure.v1.FileView;
import dev.mure.v1.ListFilesRequest;
import dev.mure.v1.ListFilesResponse;
import dev.mure.v1.ListNetworksRequest;
import dev.mure.v1.ListNetworksResponse;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.ListStacksRequest;
import dev.mure.v1.ListStacksResponse;
import dev.mure.v1.ListVolumesRequest;
import dev.mure.v1.ListVolumesResponse;
import dev.mure.v1.StackView;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** A kind of object that arguments refer to. Each is named like its placeholder in a command's synopsis. */
public enum NameKind {
    SERVICE, STACK, NODE, VOLUME, NETWORK, SECRET, CONFIG;

    /** Returns the kinds of existing objects that the command takes at a position, counted from 0. */
    public static List<NameKind> at(CommandSpec command, int position) {
        List<String> placeholders = Stream.of(String.join(" ", command.usageMessage().customSynopsis()).split(" "))
                .dropWhile(word -> word.matches("[a-z-]+")).filter(word -> !word.contains("OPTIONS")).toList();
        boolean repeats = !placeholders.isEmpty() && placeholders.getLast().contains("...");
        if (command.name().equals("create") || (position >= placeholders.size() && !repeats)) {
            return List.of();
        }
        List<String> alternatives =
                List.of(placeholders.get(Math.min(position, placeholders.size() - 1)).split("\\W+"));
        return Stream.of(values()).filter(kind -> alternatives.contains(kind.name())).toList();
    }

    /** Returns the names that the caller may see, which for a deploy certificate are those of its stack. */
    public List<String> list(ControlClient client) {
        return switch (this) {
            case SERVICE ->
                    client.call(ListServicesRequest.getDefaultInstance(), ListServicesResponse.getDefaultInstance())
                            .getServicesList().stream().map(service -> service.getSpec().getName()).toList();
            case STACK -> client.call(ListStacksRequest.getDefaultInstance(), ListStacksResponse.getDefaultInstance())
                    .getStacksList().stream().map(StackView::getName).toList();
            case NODE -> client.call(ListNodesRequest.getDefaultInstance(), ListNodesResponse.getDefaultInstance())
                    .getNodesList().stream().map(node -> node.getNode().getName()).toList();
            case VOLUME ->
                    client.call(ListVolumesRequest.getDefaultInstance(), ListVolumesResponse.getDefaultInstance())
                            .getVolumesList().stream().map(volume -> volume.getVolume().getName()).toList();
            case NETWORK ->
                    client.call(ListNetworksRequest.getDefaultInstance(), ListNetworksResponse.getDefaultInstance())
                            .getNetworksList().stream().map(network -> network.getNetwork().getName()).toList();
            case SECRET -> files(client, FileKind.FILE_KIND_SECRET);
            case CONFIG -> files(client, FileKind.FILE_KIND_CONFIG);
        };
    }

    private static List<String> files(ControlClient client, FileKind kind) {
        return client.call(ListFilesRequest.newBuilder().setKind(kind).build(), ListFilesResponse.getDefaultInstance())
                .getFilesList().stream().map(FileView::getName).toList();
    }
}
