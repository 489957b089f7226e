import DockerAPI
import Platform

/// A seccomp profile in Docker's format, which users give with `--security-opt seccomp=FILE`: a filter with rules that depend on
/// the container and its machine.
///
/// Source: docs.docker.com/engine/security/seccomp.
struct SeccompProfile: Decodable {
    /// When a rule holds, or does not.
    struct Condition: Decodable {
        var capabilities: [String]?
        var architectures: [String]?
        /// `4.8`
        var minimumKernel: String?

        enum CodingKeys: String, CodingKey {
            case capabilities = "caps"
            case architectures = "arches"
            case minimumKernel = "minKernel"
        }
    }

    struct Rule: Decodable {
        var name: String?
        var names: [String]?
        var action: String
        var errnoRet: UInt32?
        var args: [SeccompFilter.Argument]?
        var includes: Condition?
        var excludes: Condition?
    }

    struct Architecture: Decodable {
        var architecture: String
        var subArchitectures: [String]?
    }

    var defaultAction: String?
    var defaultErrnoRet: UInt32?
    var architectures: [String]?
    var archMap: [Architecture]?
    var flags: [String]?
    var syscalls: [Rule]?

    /// Bytes of a profile; Docker's own has 12,000.
    static let limit = 1 << 20

    init(_ text: String) throws(OptionRefusal) {
        guard text.utf8.count <= Self.limit else { throw .invalid("the seccomp profile is larger than 1 MiB") }
        do {
            self = try JSON.decode(SeccompProfile.self, from: Array(text.utf8))
        } catch {
            let reason = (error as? DecodingError)?.reason ?? String(describing: error)
            throw .invalid("Decoding seccomp profile failed: \(reason.prefix(300))")
        }
        if architectures?.isEmpty == false, archMap?.isEmpty == false {
            throw .invalid(
                "both 'architectures' and 'archMap' are specified in the seccomp profile, use either 'architectures' or 'archMap'"
            )
        }
        for rule in syscalls ?? [] where rule.name?.isEmpty == false && rule.names?.isEmpty == false {
            throw .invalid("both 'name' and 'names' are specified in the seccomp profile, use either 'name' or 'names'")
        }
    }

    /// The filter for a container with these capabilities; nil if the profile says nothing.
    func filter(capabilities: [String], kernel: String = Self.kernel) -> SeccompFilter? {
        let rules = syscalls ?? []
        guard let defaultAction, !defaultAction.isEmpty else { return nil }
        let isNative = { (name: String) in name == SeccompFilter.architectures?.first }
        let native = archMap?.first { isNative($0.architecture) }
        let chosen = rules.filter { rule in
            if let wanted = rule.includes, !Self.holds(wanted, all: true, capabilities, kernel) { return false }
            if let unwanted = rule.excludes, Self.holds(unwanted, all: false, capabilities, kernel) { return false }
            return true
        }
        return SeccompFilter(
            defaultAction: defaultAction, defaultErrnoRet: defaultErrnoRet,
            architectures: native.map { [$0.architecture] + ($0.subArchitectures ?? []) } ?? architectures,
            flags: flags,
            syscalls: chosen.map { rule in
                .init(
                    names: rule.names ?? [rule.name ?? ""], action: rule.action, errnoRet: rule.errnoRet,
                    args: rule.args?.isEmpty == false ? rule.args : nil)
            })
    }

    /// Whether all parts of a condition hold, or any.
    private static func holds(_ condition: Condition, all: Bool, _ capabilities: [String], _ kernel: String) -> Bool {
        var parts: [Bool] = []
        if let wanted = condition.capabilities, !wanted.isEmpty {
            parts.append(
                all ? wanted.allSatisfy(capabilities.contains) : wanted.contains(where: capabilities.contains))
        }
        if let wanted = condition.architectures, !wanted.isEmpty { parts.append(wanted.contains(architecture)) }
        if let wanted = condition.minimumKernel { parts.append(isAtLeast(kernel, wanted)) }
        return all ? parts.allSatisfy(\.self) : parts.contains(true)
    }

    private static func isAtLeast(_ kernel: String, _ wanted: String) -> Bool {
        let numbers = { (text: String) in
            text.split(byte: ".").prefix(2).map { Int($0.prefix { $0.isASCII && $0.isNumber }) ?? 0 }
        }
        return !numbers(kernel).lexicographicallyPrecedes(numbers(wanted))
    }

    private static let kernel = (try? Files.readText("/proc/sys/kernel/osrelease", limit: 256))?.trimmed ?? ""

    /// As profiles spell it.
    private static var architecture: String {
        #if arch(x86_64)
            "amd64"
        #elseif arch(arm64)
            "arm64"
        #elseif arch(riscv64)
            "riscv64"
        #elseif arch(s390x)
            "s390x"
        #else
            "ppc64le"
        #endif
    }
}

extension SeccompFilter {
    /// Whether this kernel can filter system calls.
    static let isAvailable = Files.exists("/proc/sys/kernel/seccomp/actions_avail")

    /// The filter that a container's options ask for; nil is none.
    static func chosen(
        by options: SecurityOptions, capabilities: [String], isPrivileged: Bool
    ) throws(OptionRefusal) -> SeccompFilter? {
        switch options.seccomp {
        case .unconfined: nil
        case .usual: isPrivileged || !isAvailable ? nil : .usual(capabilities: capabilities)
        case .profile(let text): try SeccompProfile(text).filter(capabilities: capabilities)
        }
    }
}
