server: {image: {tag: "7.4"}}
