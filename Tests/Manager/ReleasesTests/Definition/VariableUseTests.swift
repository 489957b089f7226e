import Model
import Testing

@testable import APIClient
@testable import ManagerTestSupport
@testable import Stacks

/// A release lists the variables that its services get.
@Suite(.timeLimit(.minutes(15))) struct VariableUseTests {
    @Test(arguments: [StackUsers.Way.files, .push]) func aLiteralValueUsesNoVariable(_ way: StackUsers.Way) async throws
    {
        try await StackUsers.run { users in
            try await users.deploy(
                "shop",
                #"services: {web: {image: "app:1", deploy: {replicas: 0}, environment: ["FIXED=1", "A=${READ:-1}", "PASSED"]}}"#,
                by: way)
            let engine = users.site.engine(as: nil)
            let newest = try #require(try await engine.releases(of: "shop").last)
            let names = Set(try await engine.spec(of: newest).variableNames ?? [])
            #expect(names.intersection(["FIXED", "A", "READ", "PASSED"]) == ["READ", "PASSED"])
        }
    }
}
