import DockerAPI
import Testing

@testable import Engine

@Suite struct AppArmorTests {
    /// As dockerd: a privileged container is free unless it names a profile.
    @Test(arguments: [
        ([], false, true, "martlet-default"), ([], true, true, "unconfined"), ([], false, false, "unconfined"),
        (["apparmor=unconfined"], false, true, "unconfined"), (["apparmor:web"], true, true, "web"),
        (["no-new-privileges", "apparmor=web"], false, false, "web"),
    ]) func profileOfAContainer(words: [String], isPrivileged: Bool, isLoaded: Bool, expected: String) {
        var options = HostOptions()
        (options.securityOptions, options.isPrivileged) = (words, isPrivileged)
        #expect(AppArmor(hasUsualProfile: isLoaded).profile(of: options) == expected)
    }

    @Test(arguments: [
        ("web", true), ("martlet-default", true), ("modprobe//kmod", true), ("we", false), ("kmod", false),
        ("nosuch", false),
        ("unconfined", true), ("web//&modprobe", true), (":host:web", true), ("", false),
    ]) func aProfileThatTheKernelDoesNotKnowIsFoundBeforeTheStart(name: String, isLoaded: Bool) {
        let profiles = "martlet-default (enforce)\nweb (complain)\nmodprobe (enforce)\nmodprobe//kmod (enforce)\n"
        #expect(AppArmor.isLoaded(name, in: profiles) == isLoaded)
    }

    @Test func defaultProfileDeniesTheKernelCryptoAPI() {
        #expect(AppArmor.profile.contains("\n  deny network alg,\n"))
    }

    @Test(arguments: ["martlet-default", "crun//&martlet-default", "martlet-default//&crun", "martlet-default//&runc"])
    func processesOfAContainerMaySignalAndTraceEachOther(label: String) {
        #expect(AppArmor.profile.contains("  signal (send,receive) peer=\(label),\n"))
        #expect(AppArmor.profile.contains("  ptrace (trace,read,tracedby,readby) peer=\(label),\n"))
    }
}
