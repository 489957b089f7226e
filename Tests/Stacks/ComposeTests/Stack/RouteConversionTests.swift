import Compose
import Model
import Testing

@Suite struct RouteConversionTests {
    @Test func routeLabelsMoveToTheServiceAndNameTheStacksSecret() throws {
        let text = """
            services:
              web:
                image: app:1
                labels: {martlet.route: "a.test:80", martlet.route.auth: users, colour: red}
                deploy:
                  labels: {martlet.route: "b.test:80"}
            secrets:
              users: {file: users.txt}
            """
        let spec = try #require(try ProjectFiles(["compose.yaml": text, "users.txt": "ops:hash"]).stack()["web"]).spec
        #expect(spec.labels?["martlet.route"] == "b.test:80")
        #expect(spec.labels?["martlet.route.auth"]?.hasPrefix("shop_users") == true)
        let own = spec.taskTemplate.containerSpec?.labels ?? [:]
        #expect(own["colour"] == "red" && !own.keys.contains { $0.hasPrefix("martlet.route") })
    }
}
