package io.leasehold.compatibility;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import io.leasehold.raft.protocol.Raft;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Lists the calls and fields of {@code raft.proto}. They are on the wire, in logs and in snapshots. */
final class RaftSurface {

    private RaftSurface() {}

    static Collection<String> list() {
        List<String> lines = new ArrayList<>();
        for (ServiceDescriptor service : Raft.getDescriptor().getServices()) {
            for (MethodDescriptor call : service.getMethods()) {
                lines.add("%s: %s(%s%s) returns %s%s"
                        .formatted(
                                service.getFullName(),
                                call.getName(),
                                call.isClientStreaming() ? "stream " : "",
                                call.getInputType().getName(),
                                call.isServerStreaming() ? "stream " : "",
                                call.getOutputType().getName()));
            }
        }
        Raft.getDescriptor().getMessageTypes().forEach(message -> list(message, lines));
        return lines;
    }

    private static void list(Descriptor message, List<String> lines) {
        lines.add(message.getFullName() + ": message");
        for (FieldDescriptor field : message.getFields()) {
            String type = field.getType() == FieldDescriptor.Type.MESSAGE
                    ? field.getMessageType().getName()
                    : field.getType().name();
            lines.add(message.getFullName() + ": " + field.getName() + " = " + field.getNumber() + ", "
                    + (field.isRepeated() ? "repeated " : "") + type);
            if (field.getType() == FieldDescriptor.Type.ENUM) {
                lines.add(field.getEnumType().getFullName() + ": enum");
                field.getEnumType()
                        .getValues()
                        .forEach(value ->
                                lines.add(value.getType().getFullName() + ": " + value + " = " + value.getNumber()));
            }
        }
        message.getNestedTypes().forEach(nested -> list(nested, lines));
    }
}
