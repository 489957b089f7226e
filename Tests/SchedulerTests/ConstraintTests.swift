import Model
import Platform
import Testing

@testable import Scheduler

struct ConstraintTests {
    let node = NodeTraits(
        id: "n1abc", hostname: "Host-1", role: .manager,
        platform: NodeDescription.Platform(architecture: "x86_64", os: "linux"),
        labels: [
            "zone": "Eu-1", "disk": "ssd", "kernel": "5.10.0-28-amd64", "cores": "16", "release": "1.2.0",
            "candidate": "6.1-rc3", "word": "many",
        ],
        engineLabels: ["gpu": "yes"])

    @Test(arguments: [
        "node.id==N1ABC", "node.id != other", "node.hostname==host-1", "NODE.ROLE == manager", "node.role!=worker",
        "node.platform.os==linux", "node.platform.arch==amd64", "node.platform.arch==x86_64", "node.labels.zone==eu-1",
        "node.labels.rack!=r1", "engine.labels.gpu==yes", "node.platform.arch!=arm64", "  node.labels.disk  ==  ssd  ",
        "node.labels.kernel >= 5.10", "node.labels.kernel>5.9", "node.labels.kernel < 5.11",
        "node.labels.kernel<=5.10.0-28-amd64",
        "node.labels.cores > 9", "node.labels.release >= v1.2", "node.labels.release < 1.2.1",
        "node.labels.candidate < 6.1",
        "node.hostname =~ host-[1-3]*", "node.hostname=~HOST-?", "node.labels.zone=~*-[^2-9]",
        "node.labels.disk =~ s*d",
    ])
    func holds(text: String) throws {
        #expect(try Constraint(text).isSatisfied(by: node))
    }

    @Test(arguments: [
        "node.id==other", "node.hostname!=host-1", "node.role==worker", "node.labels.zone==us", "node.labels.rack==r1",
        "node.labels.ZONE==eu-1", "engine.labels.gpu!=YES", "node.platform.arch==aarch64",
        "node.labels.kernel > 5.10.0-28-amd64", "node.labels.kernel >= 5.11", "node.labels.cores < 9",
        "node.labels.word > 1",
        "node.labels.rack >= 0", "node.labels.rack < 9", "node.labels.rack =~ *", "node.hostname =~ host",
        "node.hostname =~ host-[2-9]", "node.labels.disk =~ ?s",
    ])
    func doesNotHold(text: String) throws {
        #expect(try !Constraint(text).isSatisfied(by: node))
    }

    @Test(arguments: [
        ("node.id", ConstraintError.Reason.noOperator), ("node.id=x", .noOperator), ("", .noOperator),
        ("==x", .badKey("")), ("no de.id==x", .badKey("no de.id")), ("1node.id==x", .badKey("1node.id")),
        ("node.id==", .badValue("")), ("node.id==a;b", .badValue("a;b")), ("node.id===x", .badValue("=x")),
        ("node.labels.kernel >= new", .noVersion("new")), ("node.labels.kernel >", .badValue("")),
        ("node.id ~ x", .noOperator), ("node.id !~ x", .noOperator),
        ("node.color==x", .unknownKey("node.color")), ("node.labels.==x", .unknownKey("node.labels.")),
    ])
    func saysWhatIsWrong(text: String, reason: ConstraintError.Reason) {
        #expect { try Constraint(text) } throws: { ($0 as? ConstraintError)?.reason == reason }
    }

    @Test(arguments: [
        ("rack", "node.labels.rack"), ("labels.rack", "node.labels.rack"), ("node.label.rack", "node.labels.rack"),
        ("node.rack", "node.labels.rack"), ("hostname", "node.hostname"), ("node.name", "node.hostname"),
        ("node.arch", "node.platform.arch"), ("engine.label.gpu", "engine.labels.gpu"), ("ROLE", "node.role"),
        ("node.lables.k", "node.labels.k"), ("nod.labels.a.b", "node.labels.a.b"),
        ("engine.lables.k", "engine.labels.k"),
        ("node.hostnme", "node.hostname"), ("node.zone", "node.labels.zone"),
    ])
    func anUnknownKeyGetsAHint(key: String, hint: String) {
        let error = #expect(throws: ConstraintError.self) { try Constraint("\(key) == large") }
        #expect(error?.description.contains("Did you mean '\(hint)'?") == true, "\(error?.description ?? "")")
    }

    /// A pattern with many stars takes no more than the product of both lengths.
    @Test func patternsEnd() {
        let text = String(repeating: "a", count: 900)
        #expect(!Glob(lenient: String(repeating: "a*", count: 400) + "b").matches(text))
        #expect(
            Glob(lenient: "[a").matches("[a") && Glob(lenient: "[]a]").matches("]")
                && !Glob(lenient: "[z-a]").matches("b"))
        #expect(Glob(lenient: "").matches("") && !Glob(lenient: "").matches("a") && Glob(lenient: "***").matches(""))
    }

    @Test func lengthAndNumberAreBounded() {
        #expect { try Constraint("node.id==" + String(repeating: "x", count: 2_000)) } throws: {
            ($0 as? ConstraintError)?.reason == .tooLong
        }
        #expect { try ConstraintSet(Array(repeating: "node.id==x", count: 257)) } throws: {
            ($0 as? ConstraintError)?.reason == .tooMany
        }
    }

    @Test func garbageNeverTraps() {
        var state: UInt64 = 1
        let pieces = [
            "node", ".", "labels", "==", "!=", "=", "!", ">", "=~", "[", "*", "5", " ", "x", "ü", "\u{0}", "role", "id",
            "\t",
        ]
        var accepted = 0
        for _ in 0..<20_000 {
            var text = ""
            for _ in 0..<8 {
                state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
                text += pieces[Int(state >> 33) % pieces.count]
            }
            _ = try? Constraint(text)
            // The pieces hardly ever form a known key by themselves.
            if (try? Constraint("node.labels.x" + text)) != nil { accepted += 1 }
        }
        #expect(accepted > 0)
    }
}
