/// Which system calls a container may make, as the OCI runtime takes it (config-linux.md, "Seccomp").
struct SeccompFilter: Codable, Sendable, Equatable {
    /// A condition on an argument.
    struct Argument: Codable, Sendable, Equatable {
        var index: UInt32
        var value: UInt64
        var valueTwo: UInt64?
        var op: String
    }

    struct Rule: Codable, Sendable, Equatable {
        var names: [String]
        var action: String
        var errnoRet: UInt32?
        /// All of them must hold; nil is always.
        var args: [Argument]?
    }

    static let allow = "SCMP_ACT_ALLOW"
    static let fail = "SCMP_ACT_ERRNO"

    var defaultAction: String
    var defaultErrnoRet: UInt32?
    var architectures: [String]?
    var flags: [String]?
    var syscalls: [Rule]
}

extension SeccompFilter {
    /// Linux's numbers of `EPERM` and `ENOSYS`.
    private static let (forbidden, missing): (UInt32, UInt32) = (1, 38)

    /// The filter of containers that ask for none, by what they may do besides. A call that is not known fails as if the kernel did
    /// not have it, so that programs fall back to an older one.
    static func usual(capabilities: [String]) -> SeccompFilter {
        var allowed = Set(SystemCalls.common + SystemCalls.ofProcessor)
        var refused = Set(SystemCalls.forbidden)
        for (capability, calls) in SystemCalls.byCapability {
            if capabilities.contains(capability) { allowed.formUnion(calls) } else { refused.formUnion(calls) }
        }
        var rules = [Rule(names: allowed.sorted(), action: allow)]
        // Not machines by their host (AF_VSOCK), nor the kernel's cryptography (AF_ALG).
        for (op, value) in [("SCMP_CMP_LT", 38), ("SCMP_CMP_EQ", 39), ("SCMP_CMP_GT", 40)] as [(String, UInt64)] {
            rules.append(Rule(names: ["socket"], action: allow, args: [.init(index: 0, value: value, op: op)]))
        }
        // Linux as it is, as on 32 bits, with the names of version 2.6, both, and the question which.
        for value in [0, 0x8, 0x20000, 0x20008, 0xffff_ffff] as [UInt64] {
            let argument = Argument(index: 0, value: value, op: "SCMP_CMP_EQ")
            rules.append(Rule(names: ["personality"], action: allow, args: [argument]))
        }
        if !allowed.contains("clone") {
            rules.append(Rule(names: ["clone"], action: allow, args: [cloneWithoutNamespaces]))
            // Its flags are behind a pointer; programs fall back to `clone`.
            rules.append(Rule(names: ["clone3"], action: fail, errnoRet: missing))
            refused.subtract(["clone", "clone3"])
        }
        rules.append(Rule(names: refused.subtracting(allowed).sorted(), action: fail, errnoRet: forbidden))
        return SeccompFilter(
            defaultAction: fail, defaultErrnoRet: missing, architectures: architectures, syscalls: rules)
    }

    /// No flag that makes a namespace (`CLONE_NEW...`).
    private static var cloneWithoutNamespaces: Argument {
        #if arch(s390x)
            let index: UInt32 = 1
        #else
            let index: UInt32 = 0
        #endif
        return Argument(index: index, value: 0x7e02_0000, valueTwo: 0, op: "SCMP_CMP_MASKED_EQ")
    }

    /// This machine's, and those whose programs it runs as well. Distributions switch x32 off, and for it the runtime would need a
    /// fifth more time for each process that it starts.
    static let architectures: [String]? = {
        #if arch(x86_64)
            ["SCMP_ARCH_X86_64", "SCMP_ARCH_X86"]
        #elseif arch(arm64)
            ["SCMP_ARCH_AARCH64", "SCMP_ARCH_ARM"]
        #elseif arch(riscv64)
            ["SCMP_ARCH_RISCV64"]
        #elseif arch(s390x)
            ["SCMP_ARCH_S390X", "SCMP_ARCH_S390"]
        #else
            nil
        #endif
    }()
}
