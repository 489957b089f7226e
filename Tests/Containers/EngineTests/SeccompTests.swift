import ContainerTestSupport
import DockerAPI
import Foundation
import Platform
import Testing

@testable import Engine

@Suite(.timeLimit(.minutes(15))) struct SeccompTests {
    private func action(_ filter: SeccompFilter, _ call: String) -> [String] {
        filter.syscalls.filter { $0.names.contains(call) }.map { $0.action + ($0.errnoRet.map { " \($0)" } ?? "") }
    }

    @Test func callsFollowCapabilities() throws {
        let usual = SeccompFilter.usual(capabilities: Capabilities.defaults)
        #expect(action(usual, "openat") == ["SCMP_ACT_ALLOW"])
        #expect(action(usual, "chroot") == ["SCMP_ACT_ALLOW"])
        for forbidden in ["mount", "keyctl", "bpf", "io_uring_setup", "reboot"] {
            #expect(action(usual, forbidden) == ["SCMP_ACT_ERRNO 1"], "\(forbidden)")
        }
        #expect(action(usual, "clone3") == ["SCMP_ACT_ERRNO 38"])
        #expect(usual.syscalls.first { $0.names == ["clone"] }?.args?.count == 1)
        #expect(usual.defaultErrnoRet == 38)
        let administrator = SeccompFilter.usual(capabilities: ["CAP_SYS_ADMIN"])
        #expect(action(administrator, "mount") == ["SCMP_ACT_ALLOW"])
        #expect(action(administrator, "clone") == ["SCMP_ACT_ALLOW"])
        #expect(action(administrator, "chroot") == ["SCMP_ACT_ERRNO 1"])
    }

    @Test func profilesOfUsersDependOnContainerAndMachine() throws {
        let profile = try SeccompProfile(
            """
            {"defaultAction":"SCMP_ACT_ERRNO","archMap":[{"architecture":"SCMP_ARCH_X86_64","subArchitectures":["SCMP_ARCH_X86"]},
            {"architecture":"SCMP_ARCH_AARCH64","subArchitectures":null}],"syscalls":[
            {"name":"read","action":"SCMP_ACT_ALLOW","args":[]},
            {"names":["mount"],"action":"SCMP_ACT_ALLOW","includes":{"caps":["CAP_SYS_ADMIN"]}},
            {"names":["clone"],"action":"SCMP_ACT_ALLOW","excludes":{"caps":["CAP_SYS_ADMIN"]},
             "args":[{"index":0,"value":18446744073709551615,"op":"SCMP_CMP_EQ"}]},
            {"names":["ptrace"],"action":"SCMP_ACT_ALLOW","includes":{"minKernel":"4.8"}},
            {"names":["vm86"],"action":"SCMP_ACT_ALLOW","includes":{"arches":["m68k"]}}]}
            """)
        let names = { (capabilities: [String], kernel: String) in
            profile.filter(capabilities: capabilities, kernel: kernel)?.syscalls.flatMap(\.names)
        }
        #expect(names([], "4.7.1") == ["read", "clone"])
        #expect(names(["CAP_SYS_ADMIN"], "4.10") == ["read", "mount", "ptrace"])
        #expect(try SeccompProfile("{}").filter(capabilities: []) == nil)
    }

    @Test(arguments: ["", "[", "{\"syscalls\":1}", #"{"syscalls":[{"name":"a","names":["b"],"action":"x"}]}"#, "\u{0}"])
    func damagedProfileIsRefused(text: String) {
        #expect(throws: OptionRefusal.self) { try SeccompProfile(text) }
    }

    /// The program says what calls of its number fail with.
    @Test(.enabled(if: canRunContainers && Files.exists("/usr/bin/gcc")))
    func unknownCallsDoNotExistAndForbiddenOnesAreForbidden() async throws {
        let node = try await TestNode.open(try TestFolder())
        let (source, program) = (node.folder.path + "/call.c", node.folder.path + "/call")
        let text = """
            #include <errno.h>
            #include <stdio.h>
            #include <stdlib.h>
            #include <unistd.h>
            int main(int count, char **words) {
                for (int i = 1; i < count; i++) { errno = 0; syscall(atol(words[i]), -1, -1, -1, -1, -1); printf("%d\\n", errno); }
            }
            """
        try Files.write(source, Array(text.utf8))
        let built = try await ChildProcess.run(.init("gcc", ["-static", "-o", program, source]), loop: node.loop)
        #expect(built.status == .exited(0))
        // keyctl, io_uring_setup, clone3, and two that no kernel has.
        #if arch(x86_64)
            let calls = "250 425 435 600 9999"
        #else
            let calls = "219 425 435 600 9999"
        #endif
        var specification = node.specification("/call \(calls)")
        specification.mounts = [ContainerMount(type: "bind", source: program, target: "/call")]
        let id = try await node.run(specification)
        _ = try await node.engine.wait(id)
        #expect(try await node.output(id) == [1, 1, 38, 38, 38].map { "stdout: \($0)" })
        await node.close()
    }
}
