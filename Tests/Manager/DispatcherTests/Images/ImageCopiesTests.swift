import Model
import Platform
import Testing

@testable import Dispatcher

@Suite struct ImageCopiesTests {
    private static func service(_ image: String, before previous: String? = nil) -> Service {
        func spec(_ image: String) -> ServiceSpec {
            ServiceSpec(name: "web", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: image)))
        }
        var service = Service(id: "s", createdAt: Timestamp(seconds: 1), spec: spec(image))
        service.previousSpec = previous.map(spec)
        return service
    }

    private static func directory(_ holdings: [String: [String]]) -> ImageDirectory {
        var directory = ImageDirectory()
        for (node, digests) in holdings {
            let images = digests.map {
                HeldImage(digest: $0, id: "id", names: ["\($0):latest"], size: 1, storedAt: Timestamp(seconds: 1))
            }
            directory.apply(ImageReport(isWhole: true, images: images), from: node)
        }
        return directory
    }

    private static let nodes = ["a", "b", "c", "d", "e"]

    @Test(arguments: [true, false]) func everyCopyLearnsThatItsImageWasPulled(isPulled: Bool) {
        var image = HeldImage(digest: "x", origins: ["web@list"], id: "id", names: [], size: 1, storedAt: .zero)
        image.isCopy = isPulled ? nil : true
        var directory = ImageDirectory()
        directory.apply(ImageReport(isWhole: true, images: [image]), from: "a")
        let plan = ImageCopies(of: [Self.service("web:1@list")]).plan(directory, on: ["a", "b"])
        #expect(plan["b"]?.map { $0.isPulled == true } == [isPulled])
    }

    @Test func anImageOfAServiceGoesToThreeNodes() {
        let copies = ImageCopies(of: [Self.service("web:1@x", before: "web:0@old")])
        let plan = copies.plan(Self.directory(["a": ["x", "other"], "b": ["old"]]), on: Self.nodes)
        #expect(plan["a"]?.contains(ServiceImage(digest: "x", name: "web:1")) == true)
        #expect(plan.values.count { $0.contains { $0.digest == "x" } } == 3)
        #expect(plan.values.count { $0.contains { $0.digest == "old" } } == 3, "a rollback needs it")
        #expect(!plan.values.contains { $0.contains { $0.digest == "other" } })
        // What it leads to needs nothing more.
        var holdings: [String: [String]] = [:]
        for (node, images) in plan { holdings[node] = images.map(\.digest) }
        #expect(copies.plan(Self.directory(holdings), on: Self.nodes) == plan)
    }

    @Test func imageOfSeveralArchitecturesIsKeptWholeOnThreeNodes() {
        var directory = Self.directory(["b": []])
        var list = HeldImage(digest: "list", id: "list", names: [], size: 1, storedAt: .zero)
        list.manifests = ["amd64", "arm64"]
        directory.keep(list, on: "a")
        for node in ["b", "c", "d"] {
            let part = HeldImage(digest: "amd64", origins: ["web@list"], id: "id", names: [], size: 1, storedAt: .zero)
            directory.apply(ImageReport(isWhole: true, images: [part]), from: node)
        }
        let plan = ImageCopies(of: [Self.service("web:1@list")]).plan(directory, on: Self.nodes)
        #expect(plan.values.count { $0.contains(ServiceImage(digest: "list", name: "web:1", isPushed: true)) } == 3)
    }

    @Test func aNodeThatIsGoneIsReplaced() {
        let copies = ImageCopies(of: [Self.service("web:1@x")])
        let holdings = Self.directory(["a": ["x"], "b": ["x"], "c": ["x"]])
        let plan = copies.plan(holdings, on: ["b", "c", "d"])
        #expect(plan.mapValues(\.count) == ["b": 1, "c": 1, "d": 1])
        #expect(copies.plan(holdings, on: Self.nodes).mapValues(\.count) == ["a": 1, "b": 1, "c": 1, "d": 0, "e": 0])
        #expect(copies.plan(holdings, on: ["d", "e"]) == ["d": [], "e": []], "nobody can send it")
    }

    @Test func imagesOfOlderVersionsStayOnExactlyThreeNodes() {
        let versions = ["web:1@oldest", "web:1@rare", "web:1@x"].map {
            ServiceVersion(of: Self.service($0), number: 1, createdAt: .zero, author: nil, reason: "updated")
        }
        var holdings = Dictionary(uniqueKeysWithValues: Self.nodes.map { ($0, ["dropped", "oldest", "x"]) })
        holdings["a"]?.append("rare")
        let plan = ImageCopies(of: [Self.service("web:1@x")], versions: versions)
            .plan(Self.directory(holdings), on: Self.nodes)
        let counts = ["dropped", "oldest", "rare", "x"].map { digest in
            plan.values.count { $0.contains { $0.digest == digest } }
        }
        #expect(counts == [0, 3, 3, 5])
    }

    @Test func nodesThatFailToCopyGetABoundedNumberOfSubstitutes() {
        let (nodes, directory) = ((0..<20).map { "n\($0)" }, Self.directory(["n0": ["x"]]))
        let copies = ImageCopies(of: [Self.service("web:1@x")])
        var requests = CopyRequests()
        let asked = [0, 299, 300, 600, 900].map { (seconds: Int) in
            let plan = copies.plan(directory, on: nodes, overdue: requests.overdue(at: .seconds(seconds)))
            requests.note(plan, directory, at: .seconds(seconds))
            return plan.values.count { !$0.isEmpty } - 1
        }
        #expect(asked == [2, 2, 4, 5, 5])
    }

    @Test func aNameWithoutADigestKeepsWhatHasIt() {
        let copies = ImageCopies(of: [Self.service("x")])
        let plan = copies.plan(Self.directory(["a": ["x"], "b": ["y"]]), on: ["a", "b"])
        #expect(plan == ["a": [ServiceImage(digest: "x", name: "x:latest")], "b": []])
    }
}
