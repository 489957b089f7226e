import CLinux
import FoundationEssentials
import Platform

/// Whether kernel and runtime can make a bind read-only with all that is mounted below it (`rro`).
///
/// Source: mount_setattr(2), Linux 5.12; OCI runtime specification, features.md.
enum RecursiveReadOnly {
    private struct Features: Decodable { var mountOptions: [String]? }

    static func isSupported(by runtime: String, version: String, loop: EventLoop) async -> Bool {
        guard cl_has_mount_setattr() != 0 else { return false }
        let output = try? await ChildProcess.run(.init(runtime, ["features"]), timeout: .seconds(10), loop: loop)
        if let output, output.status == .exited(0),
            let features = try? JSON.decode(Features.self, from: output.stdout)
        {
            return features.mountOptions?.contains("rro") == true
        }
        // crun has the option since 1.4, and says so since 1.8.6.
        return OCIRuntime.crunRelease(version).map { $0 >= (1, 4) } ?? false
    }
}
