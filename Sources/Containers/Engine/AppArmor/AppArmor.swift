import DockerAPI
import FoundationEssentials
import Platform

/// AppArmor on a machine that has it: containers that name no profile get one that keeps their root from the host's kernel settings
/// and from mounting.
///
/// Source: apparmor.d(5); docs.docker.com/engine/security/apparmor for what Docker's profile forbids.
public struct AppArmor: Sendable, Equatable {
    static let usualProfile = "martlet-default"
    static let noProfile = "unconfined"

    /// Whether the usual profile could be loaded.
    var hasUsualProfile: Bool

    /// The profile of a container, as the runtime and `inspect` have it.
    func profile(of options: HostOptions) -> String {
        if let chosen = (try? SecurityOptions(options.securityOptions ?? []))?.appArmor { return chosen }
        return options.isPrivileged == true || !hasUsualProfile ? Self.noProfile : Self.usualProfile
    }

    private static let kernelFiles = "/sys/kernel/security/apparmor"

    /// Loads the usual profile, or replaces the one of an earlier version. Nil if the kernel enforces no profiles.
    static func load(loop: EventLoop) async -> AppArmor? {
        let state = try? Files.readText("/sys/module/apparmor/parameters/enabled", limit: 64)
        guard state?.trimmed == "Y", Files.isDirectory(kernelFiles) else { return nil }
        do {
            var parser = Program("apparmor_parser", package: "apparmor")
            parser.timeout = .seconds(30)
            // Without a fixed ABI, `network,` does not cover Unix sockets from Linux 6.17 on. AppArmor 2 lacks the file and the keyword.
            let abi = Files.exists("/etc/apparmor.d/abi/3.0") ? "abi <abi/3.0>,\n" : ""
            try await parser.output(["--replace", "--skip-cache"], input: Array((abi + profile).utf8), loop: loop)
            return AppArmor(hasUsualProfile: true)
        } catch {
            Logger("containers").warning("containers run without an AppArmor profile", ["error": "\(error)"])
            return AppArmor(hasUsualProfile: false)
        }
    }

    /// Whether the kernel knows the profile of a container. It may have lost the usual one: administrators remove what no file in
    /// /etc/apparmor.d names (aa-remove-unknown(8)). Blocks.
    func isLoaded(_ profile: String) -> Bool { Self.isLoaded(profile, in: Self.loadedProfiles) }

    /// Reads lines such as `web (enforce)`. Stacks (`a//&b`) and profiles of other namespaces (`:name:a`) are left to the runtime.
    static func isLoaded(_ profile: String, in profiles: String) -> Bool {
        profile == noProfile || profile.contains("//&") || profile.hasPrefix(":")
            || profiles.split(byte: "\n").contains { $0.hasPrefix(bytes: profile + " (") }
    }

    private static var loadedProfiles: String {
        (try? Files.readText("\(kernelFiles)/profiles", limit: 16 << 20)) ?? ""
    }

    /// Has the kernel forget the usual profile. A process that it confines would be free from then on. Blocks.
    public static func unload() throws {
        if isLoaded(usualProfile, in: loadedProfiles) { try Files.writeControl("\(kernelFiles)/.remove", usualProfile) }
    }

    /// The labels that processes of a container have. With `no-new-privileges`, AppArmor 4 stacks its profile of the runtime on ours.
    private static let containerLabels =
        [usualProfile] + ["crun", "runc"].flatMap { ["\($0)//&\(usualProfile)", "\(usualProfile)//&\($0)"] }

    private static let peerRules = containerLabels.flatMap {
        ["signal (send,receive) peer=\($0),", "ptrace (trace,read,tracedby,readby) peer=\($0),"]
    }

    /// The text of the usual profile.
    static let profile = """
        #include <tunables/global>

        profile \(usualProfile) flags=(attach_disconnected,mediate_deleted) {
          network,
          capability,
          file,
          umount,

          # The host stops containers; processes of one container may signal and trace each other.
          signal (receive) peer=unconfined,
          signal (receive) peer=runc,
          signal (receive) peer=crun,
          \(peerRules.joined(separator: "\n  "))

          deny mount,

          # Seccomp blocks AF_ALG too, but cannot see the address family when a 32-bit program calls socketcall(2).
          deny network alg,

          # What belongs to the whole machine is not written, even where a container may write to /proc and /sys.
          deny @{PROC}/{kcore,kmem,mem,sysrq-trigger} rwklx,
          deny @{PROC}/{acpi,asound,bus,fs,irq,scsi,tty}/** wklx,
          deny @{PROC}/sys/{abi,crypto,debug,dev,fs,net,sunrpc,user,vm}/** wklx,
          deny @{PROC}/sys/kernel/[^s]** wklx,
          deny /sys/{block,bus,class,dev,devices,hypervisor,kernel,module,power}/** wklx,
          deny /sys/fs/{bpf,btrfs,ext4,f2fs,fuse,pstore,selinux,smackfs,xfs}/** wklx,
          deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rwklx,
        }

        """
}
