import Access
import HTTP
import Testing

@Suite struct ImageLimitTests {
    /// As a node gets it from the gate.
    private let limit: ImageLimit = {
        var headers = HTTPHeaders()
        ImageLimit(stacks: ["shop"], own: ["storefront"], foreign: ["blog-web", "/blog/api"]).write(to: &headers)
        return ImageLimit(headers)
    }()

    @Test(arguments: [
        "blog-web", "blog-web:2", "docker.io/library/blog-web", "node1:2376/blog/api:1", "sha256:3f", "3fa",
    ])
    func imageOfAnotherStackCannotBeUsed(name: String) throws {
        #expect(throws: HTTPError.self) { try limit.checkUse(of: name) }
        try ImageLimit.unlimited.checkUse(of: name)
    }

    @Test(arguments: ["nginx:1.27", "storefront", "shop-web:1"])
    func ownAndSharedImagesCanBeUsed(name: String) throws { try limit.checkUse(of: name) }

    @Test func onlyOwnNamesCanBeGiven() throws {
        for name in ["storefront:2", "shop-web", "shop_api:1"] { try limit.checkNaming(name) }
        for name in ["nginx:1.27", "blog-web", "shopping"] {
            #expect(throws: HTTPError.self) { try limit.checkNaming(name) }
        }
    }
}
